//go:build conformance

package conformance

import (
	"os"
	"regexp"
	"slices"
	"strings"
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
		return runCommand(t, n.dir, kraftctl(t), slices.Concat(command, avoidLookups(t, n), args)...)
	}
}

var (
	quorumSetting = regexp.MustCompile(`(?m)^controller\.quorum\.(?:voters|bootstrap\.servers)=.*$`)
	namedAddress  = regexp.MustCompile(`([=,@] *)[A-Za-z][\w.-]*:\d+`)
)

// avoidLookups returns the flags that replace the controllers' host names with a closed port. format
// looks for a leader, and only the JVMs can resolve the names of the tests without a DNS query.
func avoidLookups(t *testing.T, n *node) []string {
	t.Helper()
	var flags []string
	for _, setting := range quorumSetting.FindAllString(mustReadFile(t, n.conf), -1) {
		replaced := namedAddress.ReplaceAllStringFunc(setting, func(address string) string {
			if strings.Contains(address, "localhost:") {
				return address
			}
			return namedAddress.ReplaceAllString(address, "${1}127.0.0.1:1")
		})
		if replaced != setting {
			flags = append(flags, "--set", replaced)
		}
	}
	return flags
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
