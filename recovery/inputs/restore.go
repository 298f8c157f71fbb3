// This file has the checks of recover that apply only if a source is a backup.

package inputs

import (
	"context"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/recovery"
)

// presumedDead returns the nodes whose archives count as backups, however recent they are. A single
// log without any flag is a first attempt to restore it, which the planner answers with the list of
// nodes for --dead.
func (r *Request) presumedDead(logs []*copies.Copy) []int32 {
	hasPurpose := len(r.Dead) > 0 || len(r.Endpoints) > 0 || r.ClusterID != ""
	if len(logs) == 1 && !hasPurpose {
		return []int32{logs[0].NodeID}
	}
	return r.Dead
}

// checkDigest returns a usage error unless one of the targets is a backup with the given digest,
// which is the value of --digest. An empty digest is not checked.
func checkDigest(targets *source.Targets, digest string) error {
	if digest == "" {
		return nil
	}

	mismatch := fault.AsUsage(errors.New("--digest requires a backup with a metadata log among the sources"),
		"pass a file that 'kraftctl backup' created, or remove --digest")
	for _, target := range targets.List {
		if archive.KindOf(target.Src.FS) == "" {
			continue
		}
		opened, err := archive.FromSource(target.Src)
		if err != nil {
			return err
		}
		mismatch = opened.CheckDigest(digest)
		if mismatch == nil {
			break
		}
	}
	return mismatch
}

// checkQuorumIsDown queries the controllers that a backup lists, and returns a conflict if the
// original quorum still has a leader. If that cannot be determined, it only prints a warning,
// because 'recover apply' repeats the check with the addresses in the node's configuration.
func checkQuorumIsDown(env *Env, original *recovery.OriginalQuorum) error {
	const unconfirmed = "cannot confirm that the original quorum is down"
	const advice = "Make sure that no controller is running before you continue."

	if len(original.Addresses) == 0 {
		env.Warn(errors.New(unconfirmed+": the backup contains no controller addresses"), advice)
		return nil
	}
	if env.Opener.Kafka.AllUnreachable(original.Addresses) {
		return nil
	}

	cluster, err := env.Opener.Kafka.Connect(kafka.Options{Servers: original.Addresses, Role: kafka.Controller})
	if err != nil {
		return err
	}
	defer cluster.Close()

	status, err := quorum.Describe(context.Background(), cluster, original.Addresses...)
	if err != nil {
		// The error is not wrapped, because its hint assumes that the controllers should be running.
		env.Warn(fmt.Errorf("%s: %s", unconfirmed, err.Error()),
			advice+" If the controllers require TLS or SASL, pass --command-config.")
		return nil
	}
	return original.CheckIsNot(status)
}
