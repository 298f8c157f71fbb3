package recovery

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// epochStep is the distance between the epochs of seeds, which are multiples of it. The nodes that are gone may have elected leaders since the
// copies were made, and records of such an epoch must not be taken for the seed's. Up to Kafka 3.9, a node without a majority begins an epoch a second.
const epochStep = 1_000_000

const metadataFolder = metalog.PartitionDir + "/"

func (p *planner) makeSeed() error {
	if p.apart() {
		p.plan.CopyOf, p.plan.ClusterID = p.plan.ClusterID, p.opts.ClusterID
	}
	c, s := p.chosen, &p.plan.Seed
	epoch, err := nextSeedEpoch(max(p.answer.CurrentEpoch(), c.LastEpoch, p.opts.latestAbandonedEpoch()))
	if err != nil {
		return err
	}
	s.Epoch = epoch
	p.plan.AbandonedEpochs = p.opts.AbandonedEpochs
	s.StartOffset = c.Start
	properties, err := p.properties()
	if err != nil {
		return err
	}
	if err := p.decideVoters(); err != nil {
		return err
	}

	// A copy with its own cluster ID has no brokers whose data could be ahead of it.
	if !p.apart() {
		p.plan.Advance = planAdvance(p.state, p.reconciled.Partitions(), c.LastEpoch, s.Epoch)
	}
	tail := p.seedTail()
	var tailSize int64
	s.EndOffset, tailSize, s.CRC = tail.measure()
	if err := p.logFiles(tail, tailSize); err != nil {
		return err
	}
	p.stateFiles()
	if err := p.bootstrap(); err != nil {
		return err
	}
	p.plan.Files = append(p.plan.Files, stage.Bytes(metaprops.Name, stage.Secret, properties))
	return nil
}

// properties returns the meta.properties of the seed's node: as it is, or a new one.
func (p *planner) properties() ([]byte, error) {
	s := &p.plan.Seed
	if p.seed != nil && !p.apart() {
		data, err := p.seed.Log.LogDir().ReadFile(metaprops.Name)
		if err == nil {
			var props metaprops.Properties
			if props, err = metaprops.Parse(data); err == nil && props.NodeID == s.NodeID {
				s.DirectoryID = p.seed.DirectoryID
				return data, nil
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			p.warnf("The meta.properties file of %s is unusable (%v), so the recovery generates a new file.",
				p.seed.Title(), err)
		}
	}
	return p.newProperties()
}

// newProperties makes a meta.properties. Its directory ID is drawn from what the seed is made of, so that the same plan has the
// same, and an interrupted run can be finished.
func (p *planner) newProperties() ([]byte, error) {
	c, s := p.chosen, &p.plan.Seed
	if p.plan.ClusterID == "" {
		return nil, misused("pass a log directory that includes its meta.properties file",
			"cannot create meta.properties because none of the given paths contains the cluster ID")
	}
	s.NewDirectoryID = true
	props := metaprops.Properties{Version: 1, ClusterID: p.plan.ClusterID, NodeID: s.NodeID}
	rel := release.V3_6
	if p.plan.Quorum.KRaftVersion > 0 || slices.ContainsFunc(p.answer.Ranked, func(c *copies.Copy) bool { return c.DirectoryID != "" }) {
		seed := sha256.Sum256(fmt.Appendf(nil, "%s %d %d %d %d", p.plan.ClusterID, s.NodeID, s.Epoch, c.End, c.LastTime))
		id, err := clusterid.NewDirectory(rand.NewChaCha8(seed)) //nolint:gosec // it has to be unique, and no secret
		if err != nil {
			return nil, err
		}
		props.DirectoryID, rel, s.DirectoryID = &id, release.Newest(), id.String()
	}
	return props.Marshal(rel, time.UnixMilli(max(c.LastTime, 0)).UTC()), nil
}

func (p *planner) decideVoters() error {
	s, ids := &p.plan.Seed, []int32{p.plan.Seed.NodeID}
	if p.plan.Mode != Standalone && !p.apart() {
		ids = union(ids, p.answer.Voters)
	}
	for _, id := range ids {
		v := Voter{ID: id, Endpoints: p.given(id)}
		if id == s.NodeID {
			v.DirectoryID = s.DirectoryID
		}
		if p.plan.Mode == Endpoints {
			old := p.state.Voters[id]
			if old == nil {
				return refuse("treat voters with corrupt disks as dead: pass --dead IDS --force-standalone",
					"the valid part of the metadata log in %s does not list voter %d, but other metadata logs do",
					p.chosen.Name, id)
			}
			v.DirectoryID = old.Directory.String()
		}
		if len(v.Endpoints) == 0 && p.plan.Mode != Static {
			v.Endpoints = p.stored(id)
		}
		switch {
		case p.plan.Mode != Static && slices.ContainsFunc(v.Endpoints, func(e Endpoint) bool { return config.Address(e.Address(), "") == "" }):
			return misused(fmt.Sprintf("pass the correct address with --set-endpoint %d=CONTROLLER://host:port",
				id), "the metadata log contains an invalid listener address for node %d: %q", id, v.Endpoints[0].Address())
		case p.plan.Mode != Standalone:
		case v.DirectoryID == "":
			return refuse("start the node once with Kafka 3.7 or later, which adds a directory ID to meta.properties",
				"node %d cannot become a voter because it has no directory ID", id)
		case len(v.Endpoints) == 0:
			return misused(fmt.Sprintf("pass the address with --set-endpoint %d=CONTROLLER://host:port",
				id), "the controller address of the new voter (node %d) is unknown", id)
		}
		s.Voters = append(s.Voters, v)
	}
	return nil
}

func (p *planner) given(id int32) []Endpoint {
	return slices.DeleteFunc(append([]Endpoint{}, p.opts.Endpoints...), func(e Endpoint) bool { return e.Voter != id })
}

// stored returns the addresses of a controller in the records. Those of another cluster are nobody's.
func (p *planner) stored(id int32) []Endpoint {
	var known []image.Endpoint
	if c := p.state.Controllers[id]; c != nil {
		known = c.Endpoints
	}
	if v := p.state.Voters[id]; v != nil && len(v.Endpoints) > 0 {
		known = v.Endpoints
	}
	list := []Endpoint{}
	for _, e := range known {
		if !p.apart() {
			list = append(list, Endpoint{Voter: id, Listener: e.Name, Host: e.Host, Port: e.Port})
		}
	}
	return list
}

// seedTail returns the batches that follow the chosen copy's log. They elect the seed's node in
// the new epoch, replace the voters of a dynamic quorum, advance producer IDs and epochs, and
// remove the dead brokers from the ISRs.
func (p *planner) seedTail() *Tail {
	s := &p.plan.Seed
	control := []metadata.Control{leaderChange(s.NodeID, idsOf(s.Voters, func(v Voter) int32 { return v.ID }))}
	if p.plan.Mode != Static {
		set := &metadata.VotersRecord{}
		for _, v := range s.Voters {
			set.Voters = append(set.Voters, p.voterRecord(v))
		}
		control = append(control, set)
	}

	changes := brokerRecords(p.state, p.reconciled, &p.opts)
	if len(changes) > 0 || p.reconciled.ShrunkCount > 0 {
		var records [][]byte
		records, p.plan.Replicas.Unclean = disableUncleanElections(p.state, p.reconciled.Adoptions)
		changes = append(changes, records...)
	}

	return &Tail{
		Offset:  p.chosen.End,
		Epoch:   s.Epoch,
		Advance: p.plan.Advance,
		time:    max(p.chosen.LastTime, 0),
		control: control,
		base:    p.replayed,

		topics:     p.reconciled.TopicRecords(),
		partitions: p.reconciled.Partitions(),
		changes:    changes,
	}
}

func (p *planner) voterRecord(v Voter) metadata.Voter {
	out := metadata.Voter{VoterId: v.ID, KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1}}
	if id, err := clusterid.Parse(v.DirectoryID); err == nil {
		out.VoterDirectoryId = id
	}
	if old := p.state.Voters[v.ID]; old != nil {
		out.KRaftVersionFeature = metadata.KRaftVersionFeature{MinSupportedVersion: old.Versions.Min, MaxSupportedVersion: old.Versions.Max}
	}
	for _, e := range v.Endpoints {
		out.Endpoints = append(out.Endpoints, metadata.VoterEndpoint{Name: e.Listener, Host: e.Host, Port: e.Port})
	}
	return out
}

// stateFiles are the small files of the partition's directory. quorum-state names no voters: up to 3.7, Kafka compares those with its
// configuration.
func (p *planner) stateFiles() {
	epoch := p.plan.Seed.Epoch
	epochs := append(p.chosen.EpochStarts(), metalog.EpochStart{Epoch: epoch, Offset: p.chosen.End})
	q := metalog.Quorum{LeaderID: -1, LeaderEpoch: epoch, VotedID: -1}
	if p.plan.Mode != Static {
		q.DataVersion = 1
	}
	p.add("leader-epoch-checkpoint", metalog.MarshalEpochs(epochs))
	p.add("quorum-state", q.Marshal())
	p.add("partition.metadata", []byte("version: 0\ntopic_id: "+clusterid.One.String()))
}

func (p *planner) add(name string, data []byte) {
	p.plan.Files = append(p.plan.Files, stage.Bytes(metadataFolder+name, stage.Secret, data))
}

// bootstrap keeps the bootstrap snapshot of the node, or of the chosen copy's node: it is the same for a whole cluster.
func (p *planner) bootstrap() error {
	from := p.chosen
	if p.seed != nil && p.seed.Log.Bootstrap.Kind == metalog.Bootstrap {
		from = p.seed
	}
	if from.Log.Bootstrap.Kind != metalog.Bootstrap {
		return nil
	}
	data, err := from.Log.LogDir().ReadFile(metalog.BootstrapName)
	p.plan.Files = append(p.plan.Files, stage.Bytes(metalog.BootstrapName, stage.Secret, data))
	return err
}

// logFiles adds the segments and snapshots of the seed: those of the valid part of the chosen
// copy, followed by the tail.
func (p *planner) logFiles(tail *Tail, tailSize int64) error {
	for _, n := range slices.Concat(p.valid.Snapshots, p.valid.Segments) {
		info, err := p.valid.Stat(n.Base)
		if err != nil {
			return err
		}

		size := info.Size()
		open := logFileOpener(p.valid, n, size)
		if n.Kind == metalog.Segment && n == p.valid.Segments[len(p.valid.Segments)-1] {
			open = withTail(open, tail)
			size += tailSize
		}
		if err := p.addLogFile(n.Base, size, open); err != nil {
			return err
		}
	}
	if len(p.valid.Segments) > 0 {
		return nil
	}

	// The copy has only a snapshot, so the tail is the first segment.
	return p.addLogFile(metalog.SegmentName(tail.Offset), tailSize, func() (io.ReadCloser, error) { return tail.Open(), nil })
}

// An opener opens the content of a file of the seed.
type opener = func() (io.ReadCloser, error)

// addLogFile reads a file once to compute its checksum, and adds it to the seed.
func (p *planner) addLogFile(name string, size int64, open opener) error {
	read, sum, err := stage.Copy(io.Discard, open)
	if err != nil {
		return err
	}
	if read != size {
		return fmt.Errorf("%s was truncated while it was being read", p.valid.Path(name))
	}
	p.plan.Files = append(p.plan.Files, stage.File{Path: metadataFolder + name, Size: size, SHA256: sum, Mode: stage.Secret, Open: open})
	return nil
}

type readCloser struct {
	io.Reader
	close func() error
}

func (r readCloser) Close() error { return r.close() }

// logFileOpener returns an opener of the first size bytes of a file of log.
func logFileOpener(log *metalog.Log, n metalog.Name, size int64) opener {
	return func() (io.ReadCloser, error) {
		f, err := log.Open(n)
		if err != nil {
			return nil, err
		}
		buffered := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, 1<<20)))
		return readCloser{Reader: buffered, close: f.Close}, nil
	}
}

// withTail returns an opener of a segment followed by tail.
func withTail(open opener, tail *Tail) opener {
	return func() (io.ReadCloser, error) {
		segment, err := open()
		if err != nil {
			return nil, err
		}
		batches := tail.Open()
		closeBoth := func() error { return errors.Join(segment.Close(), batches.Close()) }
		return readCloser{Reader: io.MultiReader(segment, batches), close: closeBoth}, nil
	}
}
