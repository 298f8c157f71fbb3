package format

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Voter is one member of the initial set of a dynamic quorum (KIP-853).
type Voter struct {
	ID              int32
	config.HostPort              // where its controller listener is reached
	Directory       clusterid.ID // that of its metadata log
}

const quorumHint = "for a new cluster, pass --standalone on one controller or --initial-controllers on every " +
	"initial controller; " +
	"to join an existing quorum, pass --no-initial-controllers"

// chooseQuorum reads --standalone, --initial-controllers and --no-initial-controllers (KIP-853).
func (p *planner) chooseQuorum() (err error) {
	node := p.Node
	switch asksForVoters := p.Standalone || p.InitialControllers != nil; {
	case !p.in(release.ChoosesLevels):
	case asksForVoters && len(node.Voters) > 0:
		return p.refuseKey("controller.quorum.voters",
			"for a static quorum, remove the flag; for a dynamic quorum, replace controller.quorum.voters "+
				"with controller.quorum.bootstrap.servers",
			"--standalone and --initial-controllers require a dynamic quorum, but controller.quorum.voters "+
				"configures a static quorum")
	case p.InitialControllers != nil:
		p.Voters, err = parseVoters(*p.InitialControllers)
	case p.Standalone:
		return p.standalone()
	case node.IsController() && len(node.Voters) == 0 && !p.NoInitialControllers:
		return refuse(quorumHint, "the initial controllers of the dynamic quorum are not specified")
	}
	return err
}

// standalone makes this node the only voter, reached at its advertised controller endpoint.
func (p *planner) standalone() error {
	node := p.Node
	if !node.IsController() {
		return p.refuseKey("process.roles", "remove --standalone when you format a broker",
			"--standalone requires the controller role in process.roles")
	}
	if len(node.AdvertisedControllerListeners) == 0 {
		return p.refuseKey("listeners", "add a listener from controller.listener.names to listeners",
			"--standalone requires a controller listener, but none is configured")
	}
	endpoint := node.AdvertisedControllerListeners[0]
	id, err := clusterid.New(p.Rand)
	if endpoint.Host == "0.0.0.0" {
		endpoint.Host = ""
	}
	if endpoint.Port < 0 || endpoint.Port > 65535 || p.Exact && strings.Contains(endpoint.Host, ":") {
		return p.refuseKey("listeners", "correct the host and port of the controller listener",
			"cannot use %s:%d as the controller's address", endpoint.Host, endpoint.Port)
	}
	p.Voters = []Voter{{node.NodeID, config.HostPort{Host: hostText(endpoint.Host), Port: endpoint.Port}, id}}
	return err
}

// parseVoters reads the argument of --initial-controllers and returns the voters in order of their IDs.
//
// Source: org.apache.kafka.raft.DynamicVoters.parse.
func parseVoters(text string) ([]Voter, error) {
	const hint = "write each voter as ID@HOST:PORT:DIRECTORY-ID, for example 1@kafka1:9093:MvDxzVmcRsaTz33bUuRU6A, " +
		"separated by commas; generate directory IDs with 'kraftctl random-uuid'"
	var voters []Voter
	for entry := range strings.SplitSeq(text, ",") {
		if entry = java.Trim(entry); entry == "" {
			continue
		}
		voter, ok := parseVoter(entry)
		if !ok {
			return nil, refuse(hint, "invalid voter %q in --initial-controllers", entry)
		}
		if slices.ContainsFunc(voters, func(v Voter) bool { return v.ID == voter.ID }) {
			return nil, refuse("give each voter in --initial-controllers a different ID "+
				"(the first part of ID@HOST:PORT:DIRECTORY-ID)",
				"voter %d is listed twice in --initial-controllers", voter.ID)
		}
		voters = append(voters, voter)
	}
	if len(voters) == 0 {
		return nil, refuse(hint, "--initial-controllers must list at least one voter")
	}
	slices.SortFunc(voters, func(a, b Voter) int { return cmp.Compare(a.ID, b.ID) })
	return voters, nil
}

func parseVoter(entry string) (Voter, bool) {
	id, address, _ := strings.Cut(entry, "@")
	end := max(0, strings.LastIndexByte(address, ':'))
	node, err := java.ParseInt(id, 32)
	host, digits, err2 := net.SplitHostPort(address[:end])
	port, err3 := strconv.ParseUint(digits, 10, 16)
	directory, err4 := clusterid.Parse(strings.TrimPrefix(address[end:], ":"))
	return Voter{int32(node), config.HostPort{Host: hostText(host), Port: int(port)}, directory}, cmp.Or(err, err2, err3, err4) == nil && node >= 0
}

// hostText returns the host as InetSocketAddress.getHostString gives it back: an IPv6 address with all its groups, nothing as localhost.
func hostText(host string) string {
	addr, err := netip.ParseAddr(host)
	switch {
	case host == "":
		return "localhost"
	case err != nil || addr.Zone() != "":
		return host
	case addr.Unmap().Is4():
		return addr.Unmap().String()
	}
	var groups []string
	for group := range strings.SplitSeq(addr.StringExpanded(), ":") {
		groups = append(groups, strings.TrimLeft(group[:3], "0")+group[3:])
	}
	return strings.Join(groups, ":")
}

// bootstrapInSnapshot reports whether the bootstrap records go into the 0-0 snapshot. Only 4.4 reads them there in every
// kind of cluster, while all of 3.7 … 4.4 load bootstrap.checkpoint alike, which is why a portable directory has that
// (docs/guides/portable.md).
func (p *planner) bootstrapInSnapshot() bool {
	return p.in(release.BootstrapInSnapshot) && !p.Portable
}

func (p *planner) checkpoints(dir string) []stage.File {
	var files []stage.File
	records, first := p.Records, p.Node.IsController()
	if !p.bootstrapInSnapshot() {
		files = append(files, file(metalog.BootstrapName, modeFile, p.snapshot(0, nil, records)))
		records, first = nil, p.Voters != nil
	}
	if first && dir == p.Node.MetadataLogDir {
		files = append(files, file(firstSnapshot, modeFrozen, p.snapshot(p.Now.UnixMilli(), p.quorumRecords(), records)))
	}
	return files
}

// batchRecords is how many records a batch has at most: Kafka takes batches of up to 8 MiB.
const batchRecords = 10000

// snapshot returns a checkpoint file: batches of epoch 0 with offsets from 0 (org.apache.kafka.snapshot.RecordsSnapshotWriter). last is the
// time of the last record that it stands for, in ms since 1970.
func (p *planner) snapshot(last int64, control []metadata.Control, records []metadata.Record) []byte {
	var batches metalog.Batches
	now := p.Now.UnixMilli()
	batches.Control(now, slices.Insert(control, 0, metadata.Control(&metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: last}))...)
	for chunk := range slices.Chunk(records, batchRecords) {
		var values [][]byte
		for _, r := range chunk {
			values = append(values, metadata.AppendFramed(nil, r, 0))
		}
		batches.Values(now, values...)
	}
	batches.Control(now, &metadata.SnapshotFooterRecord{})
	return batches.Data
}

// quorumRecords are kraft.version, unless it is 0, and the voters of a dynamic quorum. Kafka names their endpoint after the first
// controller listener, in upper case, and writes them in the order of a hash map (org.apache.kafka.raft.VoterSet).
func (p *planner) quorumRecords() (control []metadata.Control) {
	if level := p.Levels[release.KRaftVersionFeature]; level > 0 {
		control = append(control, &metadata.KRaftVersionRecord{KRaftVersion: level})
	}
	if p.Voters == nil {
		return control
	}
	ids := make([]int32, len(p.Voters))
	for i, v := range p.Voters {
		ids[i] = v.ID
	}
	listener, voters := strings.ToUpper(p.Node.ControllerListenerName()), &metadata.VotersRecord{}
	ordered := java.HashOrder(ids, java.IntHash, java.DefaultBuckets)
	for _, id := range java.HashOrder(ordered, java.IntHash, java.CopyBuckets(len(ids))) { // of a copy of the map
		v := p.Voters[slices.Index(ids, id)]
		voters.Voters = append(voters.Voters, metadata.Voter{
			VoterId: v.ID, VoterDirectoryId: v.Directory,
			Endpoints:           []metadata.VoterEndpoint{{Name: listener, Host: v.Host, Port: uint16(v.Port)}},
			KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
		})
	}
	return append(control, voters)
}
