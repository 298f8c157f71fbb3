package dropin_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// This file tests the changes that Kafka 4.4 made to its tools.

// The expected lines are those of Kafka 4.4.0. The conformance test TestDropInMetadataQuorum
// compares them with the real tool.
func TestRemoveControllerUnregister(t *testing.T) {
	directoryID := clusterid.ID{15: 200} // an arbitrary ID
	voter := "KRaft controller 3 with directory id " + directoryID.String() + "\n"
	removed := "Removed " + voter
	const unregistered = "Unregistered KRaft controller 3\n"

	tests := []struct {
		name    string
		version string
		flags   string

		registered    []int32 // controller IDs; nil if the cluster cannot unregister controllers
		isNotVoter    bool    // controller 3 is not in the voter set
		leaderLoading bool    // the leader is elected but not active yet

		wantStdout string
		wantStderr string // a substring; if it is set, the exit code must be 1
	}{
		{
			name:       "success",
			version:    "4.4",
			flags:      "--unregister",
			registered: []int32{1, 3},
			wantStdout: removed + unregistered,
		},
		{
			name:       "without the flag",
			version:    "4.4",
			wantStdout: removed,
		},
		{
			name:       "dry run",
			version:    "4.4",
			flags:      "--unregister --dry-run",
			wantStdout: "DRY RUN of removing " + voter + "DRY RUN of unregistering KRaft controller 3\n",
		},
		{
			name:          "leader not active yet",
			version:       "4.4",
			flags:         "--unregister",
			registered:    []int32{1, 3},
			leaderLoading: true,
			wantStdout:    removed + unregistered,
		},
		{
			name:       "not registered",
			version:    "4.4",
			flags:      "--unregister",
			registered: []int32{1},
			wantStdout: removed,
			wantStderr: "CONTROLLER_ID_NOT_REGISTERED",
		},
		{
			name:       "older cluster",
			version:    "4.4",
			flags:      "--unregister",
			wantStdout: removed,
			wantStderr: "upgrade the cluster to Kafka 4.4",
		},
		{
			name:       "not a voter",
			version:    "4.4",
			flags:      "--unregister",
			registered: []int32{1, 3},
			isNotVoter: true,
			wantStderr: "run: kafka-cluster.sh unregister-controller --bootstrap-controller 127.0.0.1:",
		},
		{
			name:       "older tool",
			version:    "4.3",
			flags:      "--unregister",
			registered: []int32{1, 3},
			wantStderr: "--unregister",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := &simulate.Controllers{
				Leader:     1,
				Voters:     []simulate.Replica{{ID: 1, DirectoryID: [16]byte{1}}},
				Registered: test.registered,
				Loading:    test.leaderLoading,
			}
			if !test.isNotVoter {
				cluster.Voters = append(cluster.Voters, simulate.Replica{ID: 3, DirectoryID: directoryID})
			}
			args := []string{"--bootstrap-controller", cluster.Serve(t)}
			args = append(args, "remove-controller", "-i", "3", "-d", directoryID.String())
			args = append(args, strings.Fields(test.flags)...)

			got := tool{name: "kafka-metadata-quorum", version: test.version}.run(args...)

			wantCode := 0
			if test.wantStderr != "" {
				wantCode = 1
			}
			if got.ExitCode != wantCode {
				t.Errorf("exit code = %d, want %d; stderr: %s", got.ExitCode, wantCode, got.Stderr)
			}
			if got.Stdout != test.wantStdout {
				t.Errorf("stdout = %q, want %q", got.Stdout, test.wantStdout)
			}
			if !strings.Contains(got.Stderr, test.wantStderr) {
				t.Errorf("stderr = %q, want it to contain %q", got.Stderr, test.wantStderr)
			}
		})
	}
}

func TestRandomUUIDHasNoDashesSinceKafka44(t *testing.T) {
	// About 3 in 10 random IDs contain a dash, so this many IDs include several.
	const idCount = 40

	wantDashesByVersion := map[string]bool{"4.3": true, "4.4": false}
	for version, wantDashes := range wantDashesByVersion {
		var ids strings.Builder
		for seed := range byte(idCount) {
			storage := tool{name: "kafka-storage", version: version, random: rand.NewChaCha8([32]byte{seed})}
			got := storage.run("random-uuid")
			if got.ExitCode != 0 {
				t.Fatalf("random-uuid of Kafka %s = %+v, want exit code 0", version, got)
			}
			if _, err := clusterid.Parse(strings.TrimSuffix(got.Stdout, "\n")); err != nil {
				t.Fatalf("random-uuid of Kafka %s printed %q, want a valid ID: %v", version, got.Stdout, err)
			}
			ids.WriteString(got.Stdout)
		}

		if hasDashes := strings.Contains(ids.String(), "-"); hasDashes != wantDashes {
			t.Errorf("Kafka %s: an ID contains a dash = %t, want %t\n%s", version, hasDashes, wantDashes, &ids)
		}
	}
}
