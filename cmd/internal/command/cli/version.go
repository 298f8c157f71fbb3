package cli

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// The linker sets these variables in a release build, for example with
// -X github.com/kraftctl/kraftctl/cmd/internal/command/cli.version=1.2.3.
var version, commit, date string

// VersionInfo identifies a build of kraftctl. Its JSON keys are a stable interface.
type VersionInfo struct {
	// Version is the release tag without its leading "v", or else the module version that
	// the Go toolchain derived from the checkout.
	Version   string `json:"kraftctlVersion"`
	Commit    string `json:"commit"`         // the full hash; empty if unknown
	Date      string `json:"time,omitempty"` // the commit time in RFC 3339 format; empty if unknown
	Modified  bool   `json:"localChanges"`   // the checkout had uncommitted changes
	GoVersion string `json:"goVersion"`
	Platform  string `json:"platform"`

	// KafkaOldest and KafkaNewest are the range of Kafka versions that the build supports.
	KafkaOldest string `json:"kafkaOldest"`
	KafkaNewest string `json:"kafkaNewest"`
}

// CurrentVersion returns the version of this build. Values set by the linker take precedence
// over those that the toolchain recorded in build, which may be nil.
func CurrentVersion(build *debug.BuildInfo) VersionInfo {
	if build == nil {
		build = &debug.BuildInfo{}
	}
	recorded := map[string]string{}
	for _, setting := range build.Settings {
		recorded[setting.Key] = setting.Value
	}

	return VersionInfo{
		Version:     cmp.Or(version, build.Main.Version, "(devel)"),
		Commit:      cmp.Or(commit, recorded["vcs.revision"]),
		Date:        cmp.Or(date, recorded["vcs.time"]),
		Modified:    recorded["vcs.modified"] == "true",
		GoVersion:   runtime.Version(),
		Platform:    runtime.GOOS + "/" + runtime.GOARCH,
		KafkaOldest: release.Oldest().Observed(),
		KafkaNewest: release.Newest().Observed(),
	}
}

// WriteText writes the version in the text format of the version command.
func (v VersionInfo) WriteText(out io.Writer) error {
	modifiedNote := ""
	if v.Modified {
		modifiedNote = ", modified"
	}

	_, err := fmt.Fprintf(out, "kraftctl %s (commit %s%s, %s)\nbuilt with %s for %s\nsupports Kafka %s to %s\n",
		v.Version, cmp.Or(v.Commit, "unknown"), modifiedNote, cmp.Or(v.Date, "unknown"),
		v.GoVersion, v.Platform,
		v.KafkaOldest, v.KafkaNewest)
	return err
}

// VersionText returns the version of kraftctl, for file formats that record their producer.
func VersionText() string {
	build, _ := debug.ReadBuildInfo() // nil if unavailable, which CurrentVersion accepts
	return CurrentVersion(build).Version
}
