package recovery

import (
	"bufio"
	"bytes"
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
	"github.com/kraftctl/kraftctl/kraft/record"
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
	last := max(p.answer.CurrentEpoch(), c.LastEpoch, 0)
	if last > 1<<31-1-2*epochStep {
		return refuse("leave that copy out: its epoch was damaged, or changed by hand", "epoch %d is so large that none is left above it", last)
	}
	s.Epoch, s.StartOffset, s.EndOffset = (last+epochStep/10)/epochStep*epochStep+epochStep, c.Start, c.End
	properties, err := p.properties()
	if err != nil {
		return err
	}
	if err := p.decideVoters(); err != nil {
		return err
	}
	appended := p.appended()
	if err := p.logFiles(appended); err != nil {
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
			p.warnf("The meta.properties of %s cannot be used (%v); a new one is made.", p.seed.Title(), err)
		}
	}
	return p.newProperties()
}

// newProperties makes a meta.properties. Its directory ID is drawn from what the seed is made of, so that the same plan has the
// same, and an interrupted run can be finished.
func (p *planner) newProperties() ([]byte, error) {
	c, s := p.chosen, &p.plan.Seed
	if p.plan.ClusterID == "" {
		return nil, misused("give the copy with the meta.properties beside it", "no copy has the cluster ID, which the seed's meta.properties needs")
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
				return refuse("voters whose disks are damaged count as dead: --dead IDS --force-standalone", "the valid part of %s does not have voter %d, which other copies have", p.chosen.Name, id)
			}
			v.DirectoryID = old.Directory.String()
		}
		if len(v.Endpoints) == 0 && p.plan.Mode != Static {
			v.Endpoints = p.stored(id)
		}
		switch {
		case p.plan.Mode != Static && slices.ContainsFunc(v.Endpoints, func(e Endpoint) bool { return config.Address(e.Address(), "") == "" }):
			return misused(fmt.Sprintf("say where it listens: --set-endpoint %d=CONTROLLER://host:port", id), "by the log, node %d listens at %q, and no listener of Kafka's is called that", id, v.Endpoints[0].Address())
		case p.plan.Mode != Standalone:
		case v.DirectoryID == "":
			return refuse("a node of 3.7 or later writes one at its next start", "node %d has no directory ID, without which it cannot vote", id)
		case len(v.Endpoints) == 0:
			return misused(fmt.Sprintf("say it: --set-endpoint %d=CONTROLLER://host:port", id), "no record says at which address node %d, the new voter, listens", id)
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

// batchRecords is how many records a batch of the seed has at most: Kafka takes batches of up to 8 MiB.
const batchRecords = 1000

// appended returns the batches that follow the chosen copy's log, as an active controller writes them: the seed's node is elected in the new
// epoch, among the new voters unless they are configured, and takes the dead brokers out of sync.
func (p *planner) appended() []byte {
	s := &p.plan.Seed
	election := &metadata.LeaderChangeMessage{LeaderId: s.NodeID, GrantingVoters: []metadata.LeaderChangeVoter{{VoterId: s.NodeID}}}
	set := &metadata.VotersRecord{}
	for _, v := range s.Voters {
		election.Voters = append(election.Voters, metadata.LeaderChangeVoter{VoterId: v.ID})
		set.Voters = append(set.Voters, p.voterRecord(v))
	}
	bodies := []metadata.Control{election, set}
	if p.plan.Mode == Static {
		bodies = bodies[:1]
	}
	out, at := metalog.Batches{Next: s.EndOffset, Epoch: s.Epoch}, max(p.chosen.LastTime, 0)
	out.Control(at, bodies...)
	for chunk := range slices.Chunk(p.fencing(), batchRecords) {
		out.Values(at, chunk...)
	}
	s.EndOffset = out.Next
	for rest := out.Data; len(rest) > 0; {
		b, whole, _ := record.Parse(rest) // they were just made
		s.CRC, rest = addCRC(s.CRC, &b), rest[len(whole):]
	}
	return out.Data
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

// logFiles adds the segments and snapshots of the seed: those of the valid part of the chosen copy, and the batches after it.
func (p *planner) logFiles(appended []byte) error {
	all := slices.Concat(p.valid.Snapshots, p.valid.Segments)
	for i, n := range all {
		var more []byte
		if i == len(all)-1 && n.Kind == metalog.Segment {
			more, appended = appended, nil
		}
		file, err := read(p.valid, n, more)
		if err != nil {
			return err
		}
		p.plan.Files = append(p.plan.Files, file)
	}
	if len(appended) > 0 {
		p.add(metalog.SegmentName(p.chosen.End), appended)
	}
	return nil
}

// read returns a file of a log, and what is put behind it. It is read to know its checksum.
func read(log *metalog.Log, n metalog.Name, more []byte) (file stage.File, err error) {
	size := int64(0)
	file = stage.File{Path: metadataFolder + n.Base, Mode: stage.Secret, Open: func() (io.ReadCloser, error) {
		f, err := log.Open(n)
		if err != nil {
			return nil, err
		}
		if size, err = f.Size(); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return struct {
			io.Reader
			io.Closer
		}{io.MultiReader(bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, 1<<20))), bytes.NewReader(more)), f}, nil
	}}
	if file.Size, file.SHA256, err = stage.Copy(io.Discard, file.Open); err == nil && file.Size != size+int64(len(more)) {
		err = fmt.Errorf("%s: it became shorter while it was read", log.Path(n.Base))
	}
	return file, err
}
