// Package forecast answers one question: what does Kafka do if these nodes start now?
//
// Kafka accepts many configurations that it cannot live with. No file alone shows it; the facts lie in the configurations of all nodes, on
// their disks and in the metadata log, and Kafka looks at them one after the other:
//
//	each node by itself     configuration → log directories → metadata log            a node refuses to start
//	the controllers         voters → who can win an election, with whose log          nobody ever leads, or with an old log
//	the brokers             login → registration → partitions in the log directories  a broker waits, or stops
//	the partitions          who leads each, and what its log lacks                    records are deleted everywhere
//
// Each step is a file here and rests on the one before. What Kafka does was seen on released servers, or read in its sources where a comment
// names them; conformance compares random situations with real nodes.
package forecast

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Fate is what becomes of a node that starts.
type Fate string

const (
	Starts  Fate = "starts"  // the node finds the leader of the controllers, and a broker serves its partitions
	Refuses Fate = "refuses" // the process ends
	Waits   Fate = "waits"   // the process runs, and never gets ready
)

// Forecast is what happens when some nodes start. Its JSON form is stable at Version 1.
type Forecast struct {
	Version    int               `json:"version"`
	Release    release.Release   `json:"kafkaVersion"`
	Leader     *Leader           `json:"elected,omitempty"` // the controller that leads, if only one can
	Nodes      []Node            `json:"nodes"`
	Findings   []finding.Finding `json:"findings"`   // the worst first, and of those equally bad what Kafka meets first
	NotChecked []finding.Skipped `json:"notChecked"` // what is not known, and why
}

// Node is what becomes of one node.
type Node struct {
	File   string   `json:"file"` // its configuration
	NodeID int32    `json:"nodeId"`
	Roles  []string `json:"roles"`
	Fate   Fate     `json:"verdict"`
	Empty  bool     `json:"empty"`                  // the log directories hold nothing of a cluster yet: the node is new, or its disks are
	Kafka  string   `json:"kafkaMessage,omitempty"` // what the node's own log says when it does not start, as far as it is known
}

// Leader is the controller that leads, and the end of its log.
type Leader struct {
	NodeID    int32 `json:"nodeId"`
	EndOffset int64 `json:"endOffset"` // the offset at which its metadata log goes on
}

// Fine reports whether all nodes start and nothing is lost.
func (f *Forecast) Fine() bool {
	return !slices.ContainsFunc(f.Findings, func(one finding.Finding) bool { return one.Severity == finding.Error }) &&
		!slices.ContainsFunc(f.Nodes, func(n Node) bool { return n.Fate != Starts })
}

// Of returns what happens when the nodes start. The error is one of reading.
func Of(facts Facts) (*Forecast, error) {
	s := newSituation(facts)
	for _, n := range s.nodes {
		if err := n.startAlone(); err != nil {
			return nil, err
		}
	}
	s.samePorts()
	s.listen()
	s.authorize()
	if s.state == nil {
		s.elect()
	}
	s.join()
	s.strangers()
	if s.state != nil {
		s.erased()
		s.untiered()
		s.forgotten()
		s.strays()
		s.foreign()
		s.records()
	}
	return s.forecast(), nil
}

type situation struct {
	Facts
	nodes []*node
	// leader leads the controllers; nil when nobody does, or none of the nodes that start. state is what the cluster then knows.
	leader     *node
	state      *image.Image
	candidates []candidate // the controllers that can win the election
	findings   []finding.Finding
	unknown    []finding.Skipped
}

func newSituation(facts Facts) *situation {
	s := &situation{Facts: facts, state: facts.Running}
	for _, one := range facts.Nodes {
		s.nodes = append(s.nodes, &node{
			Node: one.Verdict.Node, Start: one, situation: s, fate: Starts, logEnd: metalog.OffsetAndEpoch{Epoch: -1},
			replicas: map[string]replica{}, offline: map[string]finding.Finding{}, opened: map[string]func() (*remote.Stores, error){},
		})
	}
	return s
}

func (s *situation) find(f finding.Finding) {
	if !slices.ContainsFunc(s.findings, f.Duplicates) {
		s.findings = append(s.findings, f)
	}
}

func (s *situation) skip(what, because string) {
	if one := (finding.Skipped{What: what, Because: because}); !slices.Contains(s.unknown, one) {
		s.unknown = append(s.unknown, one)
	}
}

func (s *situation) forecast() *Forecast {
	f := &Forecast{Version: 1, Release: s.Release, Nodes: []Node{}, Findings: append([]finding.Finding{}, s.findings...), NotChecked: append([]finding.Skipped{}, s.unknown...)}
	slices.SortStableFunc(f.Findings, func(a, b finding.Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	for _, n := range s.nodes {
		f.Nodes = append(f.Nodes, Node{File: n.File, NodeID: n.NodeID, Roles: n.Roles.Names(), Fate: n.fate, Empty: n.logEnd.Offset == 0 && len(n.replicas) == 0, Kafka: n.says})
	}
	if s.leader != nil {
		f.Leader = &Leader{NodeID: s.leader.NodeID, EndOffset: s.leader.logEnd.Offset}
	}
	return f
}

// Facts are what is known.
type Facts struct {
	Release release.Release // the Kafka release that is started
	Nodes   []Start         // the nodes that start, all at about the same time
	// Partial means that other nodes may start, too, of which nothing is known. Then no node waits for them, and its own copy of the metadata counts.
	Partial bool
	// Quick reads the metadata log once, and looks closer only where something is wrong with it.
	Quick bool
	// JavaLogin means that a login file is named to Java (java.security.auth.login.config), which has logins that no configuration shows.
	JavaLogin bool
	Now       time.Time // by which certificates are old; without it, only those that stop a node are found
	NoStores  bool      // keystores and truststores may be missing here that the node has, as in an init container
	// Running is the state of the cluster by its leader, when other controllers run; nil when they do not, or nobody asked.
	Running *image.Image
}

// AllControllers reports whether all controllers that the configurations of some nodes name are among these nodes, and there is one:
// brokers with ZooKeeper name none.
func AllControllers(nodes []Start) bool {
	here := map[int32]bool{}
	for _, n := range nodes {
		if n.Verdict.Node.IsController() {
			here[n.Verdict.Node.NodeID] = true
		}
	}
	return len(here) > 0 && !slices.ContainsFunc(nodes, func(s Start) bool {
		n := s.Verdict.Node
		return slices.ContainsFunc(n.Voters, func(v config.Voter) bool { return !here[v.ID] }) || len(n.Voters) == 0 && len(n.BootstrapServers) > len(here)
	})
}

// Start is a node that starts.
type Start struct {
	Verdict *config.Verdict // what Kafka makes of its configuration
	// Listen reports why this machine cannot listen at an address; nil when nobody asks, as of a node that runs.
	Listen  func(host string, port int) error
	OwnName error // why this machine does not know the address of its own name; nil when it does, or nobody asked
}

var (
	notFormatted = finding.Register(finding.Rule{
		Slug: "directory-not-formatted", Severity: finding.Error,
		What: "A configured log directory has no meta.properties file.",
		Why:  "A node fails to start unless all of its log directories are formatted.",
		Fix:  "Mount the disk. If the node or the disk is new, format it with 'kraftctl ensure'.",
	})
	metaDamaged = finding.Register(finding.Rule{
		Slug: "meta-properties-damaged", Severity: finding.Error,
		What: "A meta.properties file is empty, incomplete or unreadable. This can happen after a power failure.",
		Why:  "The node will fail to start, although its data is still on disk.",
		Fix: "Rename the corrupt meta.properties, then run 'kraftctl ensure' to recreate it. The data in the " +
			"log directory is kept.",
	})
	cannotListen = finding.Register(finding.Rule{
		Slug: "cannot-listen", Severity: finding.Error,
		What: "A node cannot use an address in listeners. The port is in use, the address does not belong to this " +
			"machine, or the host name resolves to a loopback address.",
		Why: "The node exits when it tries to bind the port. With a loopback address, the node starts but " +
			"other machines cannot connect to it.",
		Fix: "If the port is in use, stop the process that is using it or choose another port. If the host is " +
			"wrong, write the listener as NAME://:PORT to bind to all interfaces, and put the address that " +
			"clients use in advertised.listeners.",
	})
	metadataElsewhere = finding.Register(finding.Rule{
		Slug: "metadata-log-elsewhere", Severity: finding.Error,
		What: "The metadata log is not in the configured directory. This happens when you reorder log.dirs or " +
			"change metadata.log.dir.",
		Why: "The node will fail to start.",
		Fix: "Set metadata.log.dir to the directory that contains __cluster_metadata-0.",
	})
)
