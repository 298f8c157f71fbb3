package checks

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

func newDraft() *workspace.Draft {
	return &workspace.New(workspace.Surroundings{}).NewDrafts([]workspace.File{{Name: "a.yaml"}})[0]
}

// rulesOf returns the rules of faults, separated by spaces.
func rulesOf(faults []finding.Finding) string {
	return strings.Join(sliceutil.Map(faults, func(f finding.Finding) string { return f.Rule }), " ")
}

func TestExamineDeployment(t *testing.T) {
	const dataDir = "/var/lib/kafka/data"
	tests := []struct {
		name, logDir, mount, health, want string
		isReadOnly                        bool
	}{
		{name: "correct", logDir: dataDir, mount: dataDir, health: "nc -z localhost 9092"},
		{name: "unused volume", logDir: "/tmp/logs", mount: dataDir, want: deployed.DataNotOnVolume},
		{name: "volume for certificates", logDir: "/tmp/logs", mount: "/certs"},
		{name: "hidden volume", logDir: dataDir, mount: "/var/lib/kafka", want: deployed.DataNotOnVolume},
		{name: "volume of root", logDir: "/data", mount: "/data", want: deployed.BindMountOwner},
		{name: "read-only volume", logDir: dataDir, mount: dataDir, isReadOnly: true, want: deployed.BindMountOwner},
		{name: "closed port", logDir: dataDir, health: "nc -z localhost 9094", want: deployed.HealthCheckFails},
		{name: "ignored failure", logDir: dataDir, health: "nc -z localhost 9094 || true"},
		{name: "tool not on PATH", logDir: dataDir, health: "kafka-topics.sh --list", want: deployed.HealthCheckFails},
	}
	for _, test := range tests {
		c := &container.Container{Image: "apache/kafka:4.1.0"}
		c.SetHealthCheck([]string{"CMD-SHELL", test.health}, finding.Place{})
		if test.mount != "" {
			c.SetMount(container.Mount{
				Source: "volume", Target: test.mount, Place: finding.Place{Line: 1},
				IsVolume: true, IsNew: true, IsReadOnly: test.isReadOnly,
			})
		}
		n := deployed.Node{Text: []byte("process.roles=broker\nlisteners=PLAINTEXT://:9092\nlog.dirs=" + test.logDir)}
		ExamineDeployment(container.NewLaunch(c), newDraft(), &n, workspace.Surroundings{})
		if got := rulesOf(n.Faults); got != test.want {
			t.Errorf("%s: faults = %q, want %q", test.name, got, test.want)
		}
	}
}

func TestCheckExplicitHeap(t *testing.T) {
	for options, want := range map[string]string{
		"":                "", // the default of an unknown image is unknown
		"-Xmx511m":        "",
		"-Xmx512m":        deployed.HeapTooLarge,
		"-Xmx2g -Xmx256m": "",
	} {
		c := &container.Container{
			Env:    keyval.Settings{{Name: "KAFKA_HEAP_OPTS", Value: options}},
			Memory: &yamltree.Node{Value: "512Mi"},
		}
		if got := rulesOf(CheckExplicitHeap(container.NewLaunch(c))); got != want {
			t.Errorf("%q: faults = %q, want %q", options, got, want)
		}
	}
}

func TestRemovedJavaOptionNeedsCertainRelease(t *testing.T) {
	const removed = "-XX:+UseConcMarkSweepGC"
	tests := []struct {
		options string
		kafka   *release.Release
		want    string
	}{
		{removed, new(release.V4_0), deployed.ContainerExits},
		{removed, new(release.V3_9), ""},
		{removed, nil, ""},
		{removed + " -XX:+IgnoreUnrecognizedVMOptions", new(release.V4_0), ""},
		{`"-Xmx1g"`, nil, deployed.ContainerExits},
	}
	for _, test := range tests {
		env := keyval.Settings{{Name: "KAFKA_OPTS", Value: test.options}}
		if got := rulesOf(checkJavaOptions(env, test.kafka)); got != test.want {
			t.Errorf("%s on Kafka %v: faults = %q, want %q", test.options, test.kafka, got, test.want)
		}
	}
}
