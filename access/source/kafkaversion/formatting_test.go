package kafkaversion_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	brokerConfig  = "process.roles=broker\nnode.id=1\ncontroller.listener.names=CONTROLLER\n"
	staticConfig  = brokerConfig + "controller.quorum.voters=2@localhost:9093\n"
	dynamicConfig = brokerConfig + "controller.quorum.bootstrap.servers=localhost:9093\n"
)

var undetected = kafkaversion.Result{Release: release.Newest(), Guess: "cannot detect the Kafka version"}

func chooseLayout(detected kafkaversion.Result, text string, req format.Request) (format.Request, string, error) {
	check := func(version release.Release) *config.Verdict {
		return config.Check([]byte(text), config.Options{Release: version})
	}
	return detected.ChooseLayout(req, kafkaversion.Node{Check: check}, kafkaversion.VariableHint)
}

func withReleaseVersion(version string, features ...string) format.Request {
	return format.Request{ReleaseVersion: &version, Features: features}
}

func TestChooseLayoutWithoutVersion(t *testing.T) {
	tests := []struct {
		name       string
		config     string
		req        format.Request
		want       release.Release
		wantOldest string
	}{
		{"static quorum", staticConfig, withReleaseVersion("3.3"), release.Newest(), "3.3"},
		{"dynamic quorum", dynamicConfig, withReleaseVersion("3.9.2"), release.Newest(), "3.9"},
		{"known to 4.0 only as unstable", staticConfig, withReleaseVersion("4.1-IV0"), release.Newest(), "4.1"},
		{"supported feature", staticConfig, withReleaseVersion("4.0", "group.version=1"), release.Newest(), "4.0"},
		{"disabled feature", staticConfig, withReleaseVersion("3.9", "group.version=0"), release.Newest(), "3.9"},
		{"rejected since 4.0", staticConfig + "log.segment.bytes=1000", withReleaseVersion("3.7"), release.V3_9, "3.7"},
		{"always rejected", staticConfig + "num.io.threads=x", withReleaseVersion("3.7"), release.V3_7, "3.7"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, note, err := chooseLayout(undetected, test.config, test.req)
			if err != nil || note != "" || got.Release != test.want {
				t.Errorf("Release = %s, note = %q, error = %v; want only %s", got.Release, note, err, test.want)
			}
			if want := "Kafka " + test.wantOldest + " and later"; got.DescribeLayout() != want {
				t.Errorf("the layout is for %s, want %s", got.DescribeLayout(), want)
			}
		})
	}
}

func TestChooseLayoutNamesUnknownVersion(t *testing.T) {
	_, _, err := chooseLayout(undetected, staticConfig, withReleaseVersion("9.9"))
	const want = `unknown version "9.9" in --release-version`
	if refusal, ok := errors.AsType[*fault.Error](err); !ok || refusal.Code != fault.Usage || err.Error() != want {
		t.Errorf("error = %v, want the usage error %s", err, want)
	}
}

func TestChooseLayoutRefuses(t *testing.T) {
	unstable := release.Newest().LatestMetadataVersion().Name
	unsupported := kafkaversion.Result{Release: release.Newest(), From: "kafka-clients-2.8.2.jar", Guess: "too old"}
	tests := []struct {
		name     string
		detected kafkaversion.Result
		config   string
		req      format.Request
	}{
		{"no flag", undetected, staticConfig, format.Request{}},
		{"only a level", undetected, staticConfig, format.Request{Features: []string{"metadata.version=21"}}},
		{"removed in 4.0", undetected, staticConfig, withReleaseVersion("3.3-IV0")},
		{"unstable version", undetected, staticConfig, withReleaseVersion(unstable)},
		{"dynamic quorum before 3.9", undetected, dynamicConfig, withReleaseVersion("3.8")},
		{"later feature", undetected, staticConfig, withReleaseVersion("3.9", "group.version=1")},
		{"later level", undetected, staticConfig, withReleaseVersion("4.3", "share.version=2")},
		{"unsupported installation", unsupported, staticConfig, withReleaseVersion("3.9")},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, note, err := chooseLayout(test.detected, test.config, test.req)
			refusal, ok := errors.AsType[*fault.Error](err)
			if !ok || refusal.Code != fault.Usage || note != "" {
				t.Fatalf("note = %q, error = %v; want only a usage error", note, err)
			}
			if !strings.HasSuffix(refusal.Hint, kafkaversion.VariableHint) {
				t.Errorf("hint = %q, want it to end with %q", refusal.Hint, kafkaversion.VariableHint)
			}
		})
	}
}
