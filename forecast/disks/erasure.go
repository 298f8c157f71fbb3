package disks

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Erasure is what a broker erases everywhere when it starts on an empty disk. Of these partitions it has the last replica in sync, so Kafka
// makes it the leader, with an empty log, and the other replicas delete what the leader does not have (seen with 3.9.2 and 4.3.1).
type Erasure struct {
	Broker     int32    `json:"nodeId"`
	Partitions []string `json:"topicPartitions"`
	// Unsettled means that the controllers have not noticed yet that the broker stopped: any replica in sync may become the last one, and no other
	// can be made the leader. After an outage they notice once another broker runs, and a broker that registers before stays in sync (seen with 3.9.2).
	Unsettled bool   `json:"unsettled"`
	Fix       string `json:"fix"` // what to do before the broker starts
}

// Erases returns what a broker would erase if it started on these directories; nil for nothing. all means that its configuration names no others: then
// those that it has registered besides are lost. Otherwise nothing is known of a broker that has others.
func Erases(broker int32, dirs []Dir, all bool, state *image.Image) *Erasure {
	fenced := true
	if b := state.Brokers[broker]; b != nil {
		fenced = b.Fenced
		if fresh, others := replaced(b, dirs); !fresh && !(all && others) && (others || !fenced) {
			return nil
		}
	}
	return Without(broker, !fenced, state, func(p *image.Partition, name string) bool { return has(dirs, name) })
}

// WithFailedDisk returns the brokers that have a replica on a disk which they no longer have, in one pass over all partitions.
func WithFailedDisk(state *image.Image) map[int32]bool {
	found := map[int32]bool{}
	for _, p := range state.Topics.All() {
		for _, id := range p.Replicas {
			if b := state.Brokers[id]; b != nil && !b.Keeps(&p) {
				found[id] = true
			}
		}
	}
	return found
}

// Failed finds partitions whose last replica in sync lies on a disk that has failed while its broker runs; nil for none. With a new disk in its place,
// the broker erases them.
func Failed(b *image.Broker, state *image.Image) *finding.Finding {
	e := Without(b.ID, false, state, func(p *image.Partition, _ string) bool { return b.Keeps(p) })
	if e == nil {
		return nil
	}
	f := LastReplica.At(finding.Place{}, "broker %d has the last in-sync replica of %s on a failed disk", b.ID, text.Count(len(e.Partitions), "partition"))
	f = f.WithEvidence("partitions: " + text.Some(e.Partitions))
	f.Why = "With a new, empty disk, the broker would become leader with an empty log, and the other replicas " +
		"would delete their records."
	f.Fix = fmt.Sprintf("If the disk is usable again, restart broker %d; no records are lost. Otherwise, before you replace the disk, %s", b.ID, e.Fix)
	return &f
}

// Gone returns what to do first when a broker is gone for good; "" for nothing. A partition of which it had the last replica in sync has no leader, and
// Kafka 4.3.1 accepts that it is moved, and never moves it. It also never ends a move to a dead broker, unless that is cancelled.
func Gone(broker int32, state *image.Image) string {
	if moves, command := cancel(state, func(p *image.Partition) bool { return slices.Contains(p.Adding, broker) }); len(moves) > 0 {
		return fmt.Sprintf("first cancel the reassignment of %s to broker %d: %s", text.Count(len(moves), "partition"), broker, command)
	}
	if e := Without(broker, false, state, func(*image.Partition, string) bool { return false }); e != nil {
		return e.Fix
	}
	return ""
}

// TakenBack finds partitions that were sent back to where they were while they moved; nil for none. Kafka 4.3.1 waits until a replica is in sync that it is
// to remove, and does not count it then.
func TakenBack(state *image.Image) *finding.Finding {
	moves, command := cancel(state, func(p *image.Partition) bool {
		return slices.ContainsFunc(p.Adding, func(id int32) bool { return slices.Contains(p.Removing, id) })
	})
	if len(moves) == 0 {
		return nil
	}
	f := endlessMove.At(finding.Place{}, "the reassignment of %s will never complete", text.Count(len(moves), "partition"))
	f = f.WithEvidence("partitions: " + text.Some(text.Strings(moves)))
	f.Fix = "Cancel the reassignment: " + command
	return &f
}

// cancel returns some of the partitions that move, and the command that ends that. To clear the throttles, too, the tool would wait a minute for a dead
// broker, and fail.
func cancel(state *image.Image, which func(*image.Partition) bool) (moves []place, command string) {
	for topic, p := range state.Topics.All() {
		if which(&p) {
			moves = append(moves, place{topic.Name, p.ID, p.Replicas})
		}
	}
	return moves, onPartitions(map[string]any{"version": 1, "partitions": moves}, "kafka-reassign-partitions.sh --cancel --preserve-throttles",
		"--reassignment-json-file", BootstrapServer(state, "--command-config"))
}

// Without returns what a broker erases that starts without some of its replicas; nil for nothing. unsettled is as in Erasure.
func Without(broker int32, unsettled bool, state *image.Image, has func(p *image.Partition, name string) bool) *Erasure {
	other := func(id int32) bool { return id != broker }
	runs := func(id int32) bool { b := state.Brokers[id]; return other(id) && b != nil && !b.Fenced }
	var last, electable []place
	replicas := map[int32]bool{}
	for topic, p := range state.Topics.All() {
		if len(p.Replicas) < 2 || !slices.Contains(p.Replicas, broker) {
			continue
		}
		at, candidates := place{Topic: topic.Name, Partition: p.ID}, p.Candidates()
		if !slices.Contains(candidates, broker) || slices.ContainsFunc(candidates, other) && !unsettled || has(&p, at.String()) {
			continue
		}
		last = append(last, at)
		for _, id := range p.Replicas {
			replicas[id] = true
		}
		if slices.ContainsFunc(p.Replicas, runs) {
			electable = append(electable, at)
		}
	}
	if len(last) == 0 {
		return nil
	}
	delete(replicas, broker)
	others := text.Nodes("broker", slices.Sorted(maps.Keys(replicas)))
	e := &Erasure{Broker: broker, Unsettled: unsettled, Partitions: text.Strings(last)}
	switch {
	case e.Unsettled:
		e.Fix = fmt.Sprintf("make sure that %s %s running, then run this command again", others, isOrAre(len(replicas)))
	case len(electable) > 0:
		e.Fix = "first elect another replica as leader (it may be missing the latest records): " + onPartitions(map[string][]place{"partitions": electable},
			"kafka-leader-election.sh --election-type unclean", "--path-to-json-file", BootstrapServer(state, "--admin.config"))
	default:
		e.Fix = fmt.Sprintf("first start %s, which may have the records, then run this command again", others)
	}
	return e
}

func isOrAre(count int) string {
	if count == 1 {
		return "is"
	}
	return "are"
}

func (e *Erasure) String() string {
	if e.Unsettled {
		return fmt.Sprintf("broker %d has not been fenced yet and is still in the ISR of %s, but its log directories do not contain "+
			"that data. If it starts before the other brokers, it could become leader with an empty log, "+
			"and the other replicas would delete their records", e.Broker, text.Some(e.Partitions))
	}
	return fmt.Sprintf("broker %d is the last in-sync replica of %s, but its log directories do not contain that data. "+
		"If it starts, it will become leader with an empty log, and the other replicas will delete their records",
		e.Broker, text.Some(e.Partitions))
}

// replaced reports whether one of the directories is not among those that a broker has registered, and whether the broker has others.
func replaced(b *image.Broker, dirs []Dir) (fresh, others bool) {
	here := 0
	for _, dir := range dirs {
		props, err := dir.properties()
		if errors.As(err, new(*fs.PathError)) { // it has no meta.properties
			return true, false
		}
		switch {
		case err != nil || len(b.Directories) == 0 || props.DirectoryID == nil: // releases before 3.7 have no IDs
		case slices.Contains(b.Directories, *props.DirectoryID):
			here++
		default:
			fresh = true
		}
	}
	return fresh, here < len(b.Directories)
}

func has(dirs []Dir, partition string) bool {
	return slices.ContainsFunc(dirs, func(d Dir) bool { _, err := fs.Stat(d.FS, partition); return err == nil })
}

// place is a partition, as kafka-leader-election.sh reads it; with its replicas, as kafka-reassign-partitions.sh does.
type place struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas,omitempty"`
}

func (p place) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// onPartitions returns a command of Kafka's that reads a list of partitions.
func onPartitions(list any, tool, option, server string) string {
	input, _ := json.Marshal(list) //nolint:errcheck // names and numbers can be written
	return fmt.Sprintf("echo %s | %s --bootstrap-server %s %s /dev/stdin", text.ShellQuote(string(input)), tool, server, option)
}

// BootstrapServer returns an address of a broker that runs, as a command takes it, with the option that names the file with a login where one is needed.
func BootstrapServer(state *image.Image, option string) string {
	for _, id := range slices.Sorted(maps.Keys(state.Brokers)) {
		if b := state.Brokers[id]; !b.Fenced && len(b.Endpoints) > 0 {
			at := b.Endpoints[max(0, slices.IndexFunc(b.Endpoints, func(e image.Endpoint) bool { return e.Protocol == plaintext }))]
			server := config.Address(remote.Server(at.Host, at.Port), fmt.Sprintf("BROKER%d:PORT", id))
			if at.Protocol != plaintext {
				server += " " + option + " client.properties"
			}
			return server
		}
	}
	return "BROKER:9092"
}

const plaintext = 0

var endlessMove = finding.Register(finding.Rule{
	Slug: "endless-move", Severity: finding.Warning,
	What: "A partition reassignment can never complete. While the partition was being moved, it was reassigned " +
		"back to its original brokers with 'kafka-reassign-partitions.sh --additional'.",
	Why: "The controller waits indefinitely for a replica that it is also supposed to remove.",
	Fix: "Run 'kafka-reassign-partitions.sh --cancel', which leaves the partition on its original brokers.",
})

// LastReplica is the rule for brokers that can lead partitions without their records.
var LastReplica = finding.Register(finding.Rule{
	Slug: "last-replica", Severity: finding.Error,
	What: "A broker is the last in-sync replica of a partition, but its disk no longer has the partition's " +
		"records, for example because the disk failed or was replaced.",
	Why: "Kafka elects the last in-sync replica as leader even when its log is empty. The other replicas then " +
		"truncate their logs to match, and the records are permanently lost.",
	Fix: "Do not start the broker until another replica has been elected leader.",
})
