// This file reads which machines have had a node's ID since the latest recovery. The current
// registration cannot tell, because it belongs to whichever machine has started last.

package ondisk

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// addSuccession sets Succession. It skips damage, which the survey of the log reports.
func addSuccession(l *facts.MetadataLog, log *metalog.Log, node *facts.Node) error {
	recoveryEpoch := recoveryepoch.LatestSeed(l.EndEpoch)
	from, reachesRecovery := offsetBeforeEpochEnds(log, recoveryEpoch)
	if recoveryEpoch <= 0 || !reachesRecovery {
		return nil
	}

	span := metalog.Since(from)
	span.Skip = metadata.SkipAllExcept((*metadata.RegisterBrokerRecord)(nil), (*metadata.RegisterControllerRecord)(nil))
	nodeID := node.Settings().NodeID
	var succession facts.Succession
	isBroker := false
	for record, err := range log.Records(span, metalog.SkipNoOps()) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			continue
		}
		if err != nil {
			return err
		}

		var machine facts.Machine
		switch r := record.Record.(type) {
		case *metadata.RegisterBrokerRecord:
			if r.BrokerId != nodeID {
				continue
			}
			isBroker = true
			machine.Directories = slices.Clone(r.LogDirs)
			for _, e := range r.EndPoints {
				machine.Addresses = append(machine.Addresses, image.Endpoint{Host: e.Host, Port: e.Port}.Address())
			}
		case *metadata.RegisterControllerRecord:
			if r.ControllerId != nodeID || isBroker { // as in RegisteredMachine
				continue
			}
			for _, e := range r.EndPoints {
				machine.Addresses = append(machine.Addresses, image.Endpoint{Host: e.Host, Port: e.Port}.Address())
			}
		default:
			continue
		}

		if record.Epoch <= recoveryEpoch {
			succession.Original = machine
		} else {
			succession.Add(machine)
		}
	}

	// A node that was added after the recovery has replaced nothing.
	if len(succession.Original.Addresses)+len(succession.Original.Directories) > 0 {
		l.Succession = succession
	}
	return nil
}

// offsetBeforeEpochEnds returns the latest offset from which a replay of log passes the end of epoch.
func offsetBeforeEpochEnds(log *metalog.Log, epoch int32) (offset int64, found bool) {
	for _, snapshot := range slices.Backward(log.Snapshots) {
		if snapshot.Epoch <= epoch && snapshot.Offset > 0 {
			return snapshot.Offset, true
		}
	}
	return 0, len(log.Segments) > 0 && log.Segments[0].Offset == 0
}
