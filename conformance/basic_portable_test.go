//go:build conformance

package conformance

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// Feature levels of metadata.version, named after the Kafka version that they belong to.
const (
	metadataLevel33 = 7
	metadataLevel35 = 11
	metadataLevel37 = 19
	metadataLevel39 = 21
	metadataLevel43 = 30
	metadataLevel44 = 33
)

// TestPortableStatic verifies that one directory of a static quorum, formatted beside
// Kafka 4.4 at metadata version 3.7, gives every Kafka from 3.7 to 4.4 the same features
// and users.
func TestPortableStatic(t *testing.T) {
	t.Parallel()
	requireKafka(t)
	want := featuresAndUsers{
		Features: map[string]int16{"metadata.version": metadataLevel37},
		Users:    []string{aliceAsDescribed},
	}
	template := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	staticQuorum(t, template)
	template.formatPortable(t, "--release-version", "3.7", "--add-scram", alice)

	versions := []string{"3.7.2", "3.8.1", "3.9.2", "4.0.2", "4.1.2", "4.2.1", "4.3.1", newestVersion}
	for _, version := range sample(3, versions) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			staticQuorum(t, n)
			n.copyDirectoryFrom(t, template.logDir)

			startAll(t, n)
			mustHaveFeaturesAndUsers(t, n, want)
		})
	}
}

// TestPortableOldest verifies that versions before 3.7 can also start on a portable
// directory, although only 3.7 and newer are promised. It adds no SCRAM user, which would
// need 3.5.
func TestPortableOldest(t *testing.T) {
	t.Parallel()
	requireKafka(t)
	template := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	staticQuorum(t, template)
	template.formatPortable(t, "--release-version", "3.3")

	for _, version := range sample(2, []string{"3.3.2", "3.4.1", "3.5.2", "3.6.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			staticQuorum(t, n)
			n.copyDirectoryFrom(t, template.logDir)

			startAll(t, n)
			want := map[string]int16{"metadata.version": metadataLevel33}
			eventually(t, "metadata.version is 3.3-IV3", func() error {
				if got := finalizedFeatures(t, n.address()); !maps.Equal(got, want) {
					return fmt.Errorf("the features are %v, want %v", got, want)
				}
				return nil
			})
		})
	}
}

// TestPortableWithoutDirectoryID verifies that newer versions start on a directory that
// was formatted for a version before 3.7. It has no directory.id, which they add
// themselves.
func TestPortableWithoutDirectoryID(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.7.2", newestVersion} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			staticQuorum(t, n)
			kraftctlFormatterFor("3.6.2")(t, n, "--release-version", "3.5", "--add-scram", alice).
				mustSucceed(t, "format")

			startAll(t, n)
			mustHaveFeaturesAndUsers(t, n, featuresAndUsers{
				Features: map[string]int16{"metadata.version": metadataLevel35},
				Users:    []string{aliceAsDescribed},
			})
		})
	}
}

// TestPortableStandalone verifies that one directory of a dynamic quorum gives every Kafka
// from 3.9 to 4.4 the same features and users. The snapshot contains the only voter's
// address, so the versions run one after the other on the same ports.
func TestPortableStandalone(t *testing.T) {
	beginParallel(t)
	want := featuresAndUsers{
		Features: map[string]int16{"metadata.version": metadataLevel39, "kraft.version": 1},
		Users:    []string{aliceAsDescribed},
	}
	template := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	dynamicQuorum(t, template)
	template.formatPortable(t, "--release-version", "3.9", "--standalone", "--add-scram", alice)

	for _, version := range sample(2, []string{"3.9.2", "4.0.2", "4.1.2", "4.2.1", "4.3.1", newestVersion}) {
		t.Run(version, func(t *testing.T) {
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			n.reusePorts(template)
			dynamicQuorum(t, n)
			n.copyDirectoryFrom(t, template.logDir)

			startAll(t, n)
			mustHaveFeaturesAndUsers(t, n, want)
			n.stop(t)
		})
	}
}

// TestPortableBroker verifies that the features and users reach a dedicated broker. This
// would fail if they were records in the snapshot at offset 0: only the controller that
// holds it would see them, and up to Kafka 4.2 no broker would start.
func TestPortableBroker(t *testing.T) {
	t.Parallel()
	want := featuresAndUsers{
		Features: map[string]int16{"metadata.version": metadataLevel37},
		Users:    []string{aliceAsDescribed},
	}

	for _, version := range sample(1, []string{"3.7.2", "4.2.1", newestVersion}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			broker := newNode(t, k, 2, "broker")
			staticQuorum(t, controller, broker)
			controller.formatPortable(t, "--release-version", "3.7", "--add-scram", alice)
			broker.formatPortable(t, "--release-version", "3.7", "--add-scram", alice)

			startAll(t, controller, broker)
			mustHaveFeaturesAndUsers(t, broker, want)
			mustLogIn(t, broker)
		})
	}
}

// TestPortableImplied verifies that a controller and a separate broker start from directories
// that were formatted with only --release-version, where no Kafka version can be detected.
func TestPortableImplied(t *testing.T) {
	t.Parallel()
	tests := []struct {
		kafka, releaseVersion string
		wantLevel             int16
	}{
		{kafka: "3.9.2", releaseVersion: "3.9", wantLevel: metadataLevel39},
		{kafka: "4.3.1", releaseVersion: "4.3", wantLevel: metadataLevel43},
		{kafka: "4.4.0", releaseVersion: "4.4", wantLevel: metadataLevel44},
		{kafka: newestVersion, releaseVersion: "3.9", wantLevel: metadataLevel39},
	}

	for _, test := range sample(2, tests) {
		t.Run(test.releaseVersion+" on "+test.kafka, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, test.kafka)
			controller := newNode(t, k, 1, "controller")
			broker := newNode(t, k, 2, "broker")
			staticQuorum(t, controller, broker)
			controller.formatUndetected(t, test.releaseVersion)
			broker.formatUndetected(t, test.releaseVersion)

			startAll(t, controller, broker)
			eventually(t, "the broker has the metadata.version that it was formatted with", func() error {
				if got := finalizedFeatures(t, broker.address())["metadata.version"]; got != test.wantLevel {
					return fmt.Errorf("the level is %d, want %d", got, test.wantLevel)
				}
				return nil
			})
		})
	}
}

// TestPortableDynamic verifies portable directories with three controllers from
// --initial-controllers, a fourth that joins from --no-initial-controllers, and a broker.
func TestPortableDynamic(t *testing.T) {
	t.Parallel()
	want := featuresAndUsers{
		Features: map[string]int16{"metadata.version": metadataLevel39, "kraft.version": 1},
		Users:    []string{aliceAsDescribed},
	}

	for _, version := range sample(1, []string{newestVersion, "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, "controller"),
				newNode(t, k, 2, "controller"),
				newNode(t, k, 3, "controller"),
				newNode(t, k, 4, "broker"),
			}
			joiner := newNode(t, k, 5, "controller")
			voters := initialControllers(nodes...)
			dynamicQuorum(t, append(slices.Clone(nodes), joiner)...)
			for _, n := range nodes {
				n.formatPortable(t, "--release-version", "3.9", "--initial-controllers", voters, "--add-scram", alice)
			}
			joiner.formatPortable(t, "--release-version", "3.9", "--no-initial-controllers", "--add-scram", alice)

			startAll(t, nodes...)
			broker := nodes[3]
			mustHaveFeaturesAndUsers(t, broker, want)
			mustHaveVoters(t, broker.address(), 1, 2, 3)

			joiner.start(t)
			addVoter(t, broker, joiner)
			mustHaveVoters(t, broker.address(), 1, 2, 3, 5)
			mustLogIn(t, broker)
		})
	}
}

// TestLayoutOfKafka44 verifies the reason for the portable layout: Kafka 4.3 ignores the features
// and users in a directory that the tool of Kafka 4.4 has formatted, even at an older level.
func TestLayoutOfKafka44(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	staticQuorum(t, n)
	fetchKafka(t, newestVersion).storageTool(t,
		"format", "-c", n.conf, "-t", clusterID, "--release-version", "3.7", "--add-scram", alice).
		mustSucceed(t, "format")

	startAll(t, n)
	mustHaveFeaturesAndUsers(t, n, featuresAndUsers{Features: map[string]int16{"metadata.version": metadataLevel43}})
}

// formatPortable formats the node beside Kafka 4.4. args must select an older metadata.version.
func (n *node) formatPortable(t *testing.T, args ...string) {
	t.Helper()
	kraftctlFormatterFor(newestVersion)(t, n, args...).mustSucceed(t, "format")
}

// formatUndetected formats the node with only --release-version. The environment is empty, so
// that kraftctl cannot detect a Kafka version.
func (n *node) formatUndetected(t *testing.T, releaseVersion string) {
	t.Helper()
	result := runCommand(t, n.dir, "env", "-i", kraftctl(t),
		"format", "-c", n.conf, "-t", clusterID, "--release-version", releaseVersion)
	result.mustSucceed(t, "format --release-version")
	if strings.Contains(result.stderr, "detect") {
		t.Fatalf("format mentions version detection: %s", result.stderr)
	}
}

// copyDirectoryFrom copies a formatted directory to the node's log directory.
func (n *node) copyDirectoryFrom(t *testing.T, formatted string) {
	t.Helper()
	if err := os.CopyFS(n.logDir, os.DirFS(formatted)); err != nil {
		t.Fatal(err)
	}
}

// mustHaveFeaturesAndUsers waits until the broker reports the given features and users,
// which reach it shortly after it starts to respond.
func mustHaveFeaturesAndUsers(t *testing.T, n *node, want featuresAndUsers) {
	t.Helper()
	eventually(t, "the cluster has the features and users it was formatted with", func() error {
		got := describeFeaturesAndUsers(t, n.address())
		if !maps.Equal(got.Features, want.Features) || !slices.Equal(got.Users, want.Users) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}
