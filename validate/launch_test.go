package validate_test

// This file tests the ways in which a Compose service selects and starts Kafka.

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/find"
)

func TestImageWithVariables(t *testing.T) {
	for image, want := range map[string]string{ // the Kafka version, or "unknown image"
		"apache/kafka:${V:?}":                            "",
		"apache/kafka:${V:?see https://example.com/a@b}": "",
		"apache/kafka:${V:-${W}}":                        "",
		"${MIRROR}/confluentinc/cp-kafka:${TAG:-7.9.2}":  "3.9",
		"${MIRROR:?}/${NAME:-apache/kafka}:${V-4.1.0}":   "4.1",
		"${PREFIX:-}apache/kafka:4.0.0":                  "4.0",
		"${MIRROR}/acme/kafka:${TAG:-4.1.0}":             "unknown image",
		"${OWNER:?}/kafka:4.1.0":                         "unknown image",
	} {
		text := strings.Replace(imageService, "apache/kafka:4.3.1", "'"+image+"'", 1)
		found, err := find.Sources(memoryFS{"compose.yaml": text}.fs(), nil, nil, []string{"compose.yaml"})
		if err != nil {
			t.Fatal(err)
		}

		n := found.Sources[0].Container
		got := ""
		if n.HasUnknownImage {
			got = "unknown image"
		} else if n.Release != nil {
			got = n.Release.String()
		}
		if got != want {
			t.Errorf("with the image %s: got %q, want %q", image, got, want)
		}
	}
}

func TestControllerThatUnsetsTheEmptyVariable(t *testing.T) {
	const service = `services:
  controller:
    image: confluentinc/cp-kafka:8.3.2
    command: [bash, -c, "COMMAND /etc/confluent/docker/run"]
    environment: {CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ, KAFKA_NODE_ID: 1, KAFKA_PROCESS_ROLES: controller,
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER, KAFKA_LISTENERS: "CONTROLLER://:9093",
      KAFKA_CONTROLLER_QUORUM_VOTERS: "1@controller:9093"}
`
	for command, want := range map[string]string{
		"unset KAFKA_ADVERTISED_LISTENERS && exec": "",
		"exec env -u KAFKA_ADVERTISED_LISTENERS":   "",
		"unset KAFKA_OPTS && exec":                 "error container-exits",
		"exec":                                     "error container-exits",
	} {
		if faults, got := faultsIn(t, strings.Replace(service, "COMMAND", command, 1)); got != want {
			t.Errorf("with %q: got %v, want %q", command, faults, want)
		}
	}
}

// TestMountedFile requires the same result whatever the suffix of the file that a command starts Kafka with.
func TestMountedFile(t *testing.T) {
	const (
		service = "services:\n  kafka1:\n    image: IMAGE\n    command: [sh, -c, 'COMMAND']\n" +
			"    ports: ['9094:9094']\n    volumes: ['./node.SUFFIX:/etc/node.SUFFIX', 'data:/var/lib/kafka/data']\n"
		start  = "kafka-server-start.sh /etc/node.SUFFIX"
		format = "kafka-storage.sh format -g -t q1Sh-9_ISia_zwGINzRvyQ -c /etc/node.SUFFIX && "
	)
	tests := []struct{ command, line, want string }{
		{start, "", ""},
		{format + start, "", ""},
		{format + start, "log.retention.hours=1\nlog.retention.hours=2", "warning duplicate-key"},
		{format + start, "broker.rack=${RACK}", "warning unresolved-placeholder"},
		{format + start + " --override node.id=1", "node.id=1", ""},
		{format + start + " --override log.retention.hours=2", "log.retention.hours=1", ""},
		{format + start + " --override node.id=2", "", "error voter-not-a-controller, error controller-not-a-voter"},
		{"cp /etc/node.SUFFIX /tmp/a && kafka-server-start.sh /tmp/a", "", ""},
		{"sed -i s/9092/9095/ /etc/node.SUFFIX; " + start, "", "not checked"},
	}
	for _, test := range tests {
		for _, image := range []string{"apache/kafka:4.1.0", "acme/server:1"} {
			for _, suffix := range []string{"properties", "conf"} {
				compose := strings.NewReplacer("IMAGE", image, "COMMAND", test.command).Replace(service)
				files := memoryFS{
					"app/compose.yaml":   strings.ReplaceAll(compose, "SUFFIX", suffix),
					"app/node." + suffix: singleNode + test.line + "\n",
				}
				found, err := find.Sources(files.fs(), nil, nil, []string{"app"})
				if err != nil {
					t.Fatal(err)
				}

				faults, got := faultsOf(t, files)
				if slices.ContainsFunc(found.NotChecked, finding.Skipped.IsNode) {
					got = "not checked"
				} else if len(found.Sources) != 1 {
					t.Errorf("got %d nodes for %v, want 1", len(found.Sources), files)
				}
				if got != test.want {
					t.Errorf("%s with node.%s and %+v: got %q %v", image, suffix, test, got, faults)
				}
			}
		}
	}
}

func TestBothInterBrokerKeys(t *testing.T) {
	const want = "inter.broker.listener.name and security.inter.broker.protocol must not both be set"
	faults, _ := faultsOf(t, memoryFS{"server.properties": singleNode + "security.inter.broker.protocol=PLAINTEXT\n"})
	if len(faults) != 1 || faults[0].Message != want {
		t.Errorf("got %v, want only %q", faults, want)
	}
}
