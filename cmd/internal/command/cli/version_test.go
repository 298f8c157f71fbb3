package cli

import (
	"bytes"
	"encoding/json"
	"runtime/debug"
	"strings"
	"testing"
)

// dirtyCheckout returns the build information of a checkout with uncommitted changes.
func dirtyCheckout() *debug.BuildInfo {
	return &debug.BuildInfo{
		Main: debug.Module{Version: "v0.0.0-20261121084108-abcdef012345+dirty"},
		Settings: []debug.BuildSetting{
			{Key: "-trimpath", Value: "true"},
			{Key: "vcs.revision", Value: "abcdef0123456789"},
			{Key: "vcs.time", Value: "2026-11-21T08:41:08Z"},
			{Key: "vcs.modified", Value: "true"},
		},
	}
}

// setLinkerVariables sets the variables that the linker sets, for the duration of a test.
func setLinkerVariables(t *testing.T, newVersion, newCommit, newDate string) {
	t.Helper()
	set := func(variable *string, value string) {
		old := *variable
		*variable = value
		t.Cleanup(func() { *variable = old })
	}
	set(&version, newVersion)
	set(&commit, newCommit)
	set(&date, newDate)
}

// checkBuild checks the fields of got that identify the source code.
func checkBuild(t *testing.T, got VersionInfo, wantVersion, wantCommit, wantDate string) {
	t.Helper()
	if got.Version != wantVersion {
		t.Errorf("CurrentVersion().Version = %q, want %q", got.Version, wantVersion)
	}
	if got.Commit != wantCommit {
		t.Errorf("CurrentVersion().Commit = %q, want %q", got.Commit, wantCommit)
	}
	if got.Date != wantDate {
		t.Errorf("CurrentVersion().Date = %q, want %q", got.Date, wantDate)
	}
}

func TestCurrentVersionUsesBuildInfo(t *testing.T) {
	setLinkerVariables(t, "", "", "")

	got := CurrentVersion(dirtyCheckout())
	checkBuild(t, got, "v0.0.0-20261121084108-abcdef012345+dirty", "abcdef0123456789", "2026-11-21T08:41:08Z")
	if !got.Modified {
		t.Error("Modified = false for a dirty checkout, want true")
	}
}

func TestCurrentVersionPrefersLinkerVariables(t *testing.T) {
	setLinkerVariables(t, "1.2.3", "feed", "2027-01-01T00:00:00Z")
	checkBuild(t, CurrentVersion(dirtyCheckout()), "1.2.3", "feed", "2027-01-01T00:00:00Z")
}

func TestVersionTextWithoutBuildInfo(t *testing.T) {
	setLinkerVariables(t, "", "", "")
	var out bytes.Buffer
	if err := CurrentVersion(nil).WriteText(&out); err != nil {
		t.Fatal(err)
	}
	if want := "kraftctl (devel) (commit unknown, unknown)\n"; !strings.HasPrefix(out.String(), want) {
		t.Errorf("WriteText wrote %q, want the prefix %q", out.String(), want)
	}
}

func TestVersionTextMarksAModifiedCheckout(t *testing.T) {
	setLinkerVariables(t, "", "", "")
	var out bytes.Buffer
	if err := CurrentVersion(dirtyCheckout()).WriteText(&out); err != nil {
		t.Fatal(err)
	}

	const want = "(commit abcdef0123456789, modified, 2026-11-21T08:41:08Z)"
	if !strings.Contains(out.String(), want) {
		t.Errorf("WriteText wrote %q, want it to contain %q", out.String(), want)
	}
}

func TestVersionJSONHasStableKeys(t *testing.T) {
	text, err := json.Marshal(CurrentVersion(dirtyCheckout()))
	if err != nil {
		t.Fatal(err)
	}
	var fields map[string]any
	if err := json.Unmarshal(text, &fields); err != nil {
		t.Fatal(err)
	}

	wantKeys := []string{
		"kraftctlVersion", "commit", "time", "localChanges", "goVersion", "platform", "kafkaOldest", "kafkaNewest",
	}
	for _, key := range wantKeys {
		if _, ok := fields[key]; !ok {
			t.Errorf("JSON = %s, want a key %q", text, key)
		}
	}
}
