//go:build conformance

package conformance

import (
	"os"
	"testing"
)

// clusterID is the cluster ID with which the tests format their nodes.
const clusterID = "4L6g3nShT-eMCtK--X86sw"

// A formatter formats the directories of a node. The args must be valid for both
// kafka-storage and kraftctl.
type formatter func(t *testing.T, n *node, args ...string) commandResult

// formatWithKafka formats a node with the StorageTool of the node's Kafka version.
func formatWithKafka(t *testing.T, n *node, args ...string) commandResult {
	t.Helper()
	return n.kafka.storageTool(t, append([]string{"format", "-c", n.conf, "-t", clusterID}, args...)...)
}

// formatWithKraftctl formats a node with kraftctl, for the node's Kafka version.
func formatWithKraftctl(t *testing.T, n *node, args ...string) commandResult {
	t.Helper()
	return kraftctlFormatterFor(n.kafka.version)(t, n, args...)
}

// kraftctlFormatterFor returns a formatter that runs kraftctl with the given
// --kafka-version, which may differ from the version that the node runs.
func kraftctlFormatterFor(version string) formatter {
	return func(t *testing.T, n *node, args ...string) commandResult {
		t.Helper()
		command := []string{"format", "-c", n.conf, "-t", clusterID, "--kafka-version", version}
		return runCommand(t, n.dir, kraftctl(t), append(command, args...)...)
	}
}

// formatterUnderTest returns kraftctl's formatter, or Kafka's if the environment selects
// it in order to check the harness itself.
func formatterUnderTest() formatter {
	if os.Getenv("KRAFTCTL_CONFORMANCE_FORMATTER") == "kafka" {
		return formatWithKafka
	}
	return formatWithKraftctl
}

// format formats the node with the formatter under test.
func (n *node) format(t *testing.T, args ...string) {
	t.Helper()
	formatterUnderTest()(t, n, args...).mustSucceed(t, "format")
}
