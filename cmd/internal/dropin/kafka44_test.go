package dropin_test

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

// runSeeded runs a tool of the given Kafka version with a deterministic source of randomness.
func runSeeded(tool, version string, seed byte, args ...string) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	app := &cli.App{
		Out: &out, Err: &errs, Now: time.Now, Rand: rand.NewChaCha8([32]byte{seed}), Executable: tool,
		LookupEnv: func(key string) (string, bool) { return version, key == "KRAFTCTL_KAFKA_VERSION" },
	}
	code, _ = dropin.Run(app, tool, args)
	return out.String(), errs.String(), code
}

// The expected lines are those of Kafka 4.4.0; TestDropInMetadataQuorum in conformance compares them.
func TestRemoveControllerUnregister(t *testing.T) {
	disk := clusterid.ID{15: 200}
	voter := "KRaft controller 3 with directory id " + disk.String() + "\n"
	removed := "Removed " + voter
	const unregistered = "Unregistered KRaft controller 3\n"

	tests := []struct {
		name, version, flags string
		registered           []int32 // nil: the cluster does not support UnregisterController
		notVoter, loading    bool
		stdout, stderr       string // stderr is a substring; if it is set, the exit code must be 1
	}{
		{name: "success", version: "4.4", flags: "--unregister", registered: []int32{1, 3}, stdout: removed + unregistered},
		{name: "without the flag", version: "4.4", stdout: removed},
		{
			name: "dry run", version: "4.4", flags: "--unregister --dry-run",
			stdout: "DRY RUN of removing " + voter + "DRY RUN of unregistering KRaft controller 3\n",
		},
		{
			name: "leader not active yet", version: "4.4", flags: "--unregister", registered: []int32{1, 3}, loading: true,
			stdout: removed + unregistered,
		},
		{
			name: "not registered", version: "4.4", flags: "--unregister", registered: []int32{1},
			stdout: removed, stderr: "CONTROLLER_ID_NOT_REGISTERED",
		},
		{name: "older cluster", version: "4.4", flags: "--unregister", stdout: removed, stderr: "upgrade the cluster to Kafka 4.4"},
		{
			name: "not a voter", version: "4.4", flags: "--unregister", registered: []int32{1, 3}, notVoter: true,
			stderr: "run: kafka-cluster.sh unregister-controller --bootstrap-controller 127.0.0.1:",
		},
		{name: "older tool", version: "4.3", flags: "--unregister", registered: []int32{1, 3}, stderr: "--unregister"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cluster := &simulate.Controllers{
				Leader:     1,
				Voters:     []simulate.Replica{{ID: 1, Disk: [16]byte{1}}},
				Registered: tt.registered,
				Loading:    tt.loading,
			}
			if !tt.notVoter {
				cluster.Voters = append(cluster.Voters, simulate.Replica{ID: 3, Disk: disk})
			}
			args := []string{"--bootstrap-controller", cluster.Serve(t), "remove-controller", "-i", "3", "-d", disk.String()}
			args = append(args, strings.Fields(tt.flags)...)
			wantCode := 0
			if tt.stderr != "" {
				wantCode = 1
			}

			stdout, stderr, code := runSeeded("kafka-metadata-quorum", tt.version, 0, args...)
			if stdout != tt.stdout || code != wantCode || !strings.Contains(stderr, tt.stderr) {
				t.Errorf("%q: exit code %d, stdout %q, stderr %q\nwant exit code %d, stdout %q, stderr with %q",
					args, code, stdout, stderr, wantCode, tt.stdout, tt.stderr)
			}
		})
	}
}

func TestRandomUUIDDashes(t *testing.T) {
	for version, wantDashes := range map[string]bool{"4.3": true, "4.4": false} {
		var ids string
		for seed := range byte(40) {
			stdout, stderr, code := runSeeded("kafka-storage", version, seed, "random-uuid")
			if _, err := clusterid.Parse(strings.TrimSuffix(stdout, "\n")); err != nil || code != 0 {
				t.Fatalf("Kafka %s: exit code %d, stdout %q, stderr %q", version, code, stdout, stderr)
			}
			ids += stdout
		}
		if got := strings.Contains(ids, "-"); got != wantDashes {
			t.Errorf("Kafka %s: an ID contains a dash: %t, want %t\n%s", version, got, wantDashes, ids)
		}
	}
}
