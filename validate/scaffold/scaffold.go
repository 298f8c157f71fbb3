// Package scaffold writes the configurations of a new cluster: server.properties.tmpl, filled in for each node.
//
// Kafka accepts what it writes, and the linter's production profile has no finding in it: Plan asks both. Where something was asked for
// that the profile warns about, such as combined nodes, the file says so itself: a kraftctl:ignore comment with the reason.
package scaffold

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/template"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// The values of Request.SASL.
const (
	NoSASL = "none" // leaves clients to TLS alone
	// Scram256 and Scram512 are how clients log in.
	Scram256 = "scram-sha-256"
	Scram512 = "scram-sha-512"
)

// Request is what is asked for.
type Request struct {
	Release release.Release
	// Controllers is 1, 3 or 5. Brokers counts every node with that role, the combined ones included.
	Controllers, Brokers int
	Combined             bool // gives the controllers the role of a broker as well
	// Dynamic asks for a quorum whose voters can change (3.9 and newer).
	Dynamic bool
	// TLS encrypts and authenticates every listener; without it the cluster is for tests.
	TLS  bool
	SASL string // how clients log in: NoSASL, Scram256 or Scram512
	// HostPattern is the name of a node's host, with {role} (controller, broker, or kafka for a combined node), {n} (from 1
	// for each role) and {id} (node.id) replaced.
	HostPattern string
	// LogDir is the directory of the data, and MetadataDir that of the metadata log, with the same replaced.
	LogDir, MetadataDir string
	// Local puts all nodes on this machine, to try things: they listen on localhost, each on some of these free ports, of which there are
	// PortsPerNode for each. It is empty for nodes with hosts of their own.
	Local  []int
	TLSDir string   // where each node has its node.pem and ca.pem
	Racks  []string // given to the brokers in turn; empty for none

	// Next needs to know more: where the files are, the ID of the cluster, and those of the controllers' directories, for a dynamic quorum.
	Dir          string
	ClusterID    clusterid.ID
	DirectoryIDs []clusterid.ID
	Program      string // how a shell on this machine calls kraftctl
	Start        string // Kafka's kafka-server-start.sh, for nodes on this machine; empty for the one on the PATH
}

// PortsPerNode is on how many ports a node listens at most.
const PortsPerNode = 3

// File is one file to write.
type File struct {
	Name string // the file's name, such as broker-1.properties
	Text string
	Node Node
}

// Node is one node of the cluster.
type Node struct {
	ID int
	config.Roles
	// Name distinguishes it from the others, such as broker-1.
	Name string
	Host string
	Rack string
	// ClientPort, InternalPort and ControllerPort are where it listens, if it has these listeners.
	ClientPort, InternalPort, ControllerPort int

	number string
}

// Fill replaces {role}, {n} and {id} in a pattern.
func (n Node) Fill(pattern string) string {
	return strings.NewReplacer("{role}", n.Role(), "{n}", n.number, "{id}", strconv.Itoa(n.ID)).Replace(pattern)
}

// Role is controller, broker, or kafka for both.
func (n Node) Role() string {
	switch {
	case n.Broker && n.Controller:
		return "kafka"
	case n.Controller:
		return "controller"
	}
	return "broker"
}

// firstBroker is the ID of the first node that is only a broker, which leaves room for controllers to come.
const firstBroker = 101

// Plan makes the files. The error says which part of the request cannot be met.
func Plan(r Request) ([]File, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	nodes, err := r.nodes()
	if err != nil {
		return nil, err
	}
	files := make([]File, len(nodes))
	sources := make([]validate.Source, len(nodes))
	for i, n := range nodes {
		var text strings.Builder
		if err := templates().ExecuteTemplate(&text, "server.properties.tmpl", page{r, n, nodes}); err != nil {
			return nil, err
		}
		files[i] = File{Name: n.Name + ".properties", Text: text.String(), Node: n}
		sources[i] = validate.Source{Path: files[i].Name, Text: []byte(files[i].Text)}
	}
	options, allowed := validate.Options{Release: r.Release, Profile: validate.Production}, finding.Info-1
	if r.Local != nil { // to try things, a temporary directory will do
		options.Profile, allowed = validate.DefaultProfile, finding.Warning
	}
	for _, f := range validate.Check(sources, options).Findings {
		if f.Severity > allowed {
			return nil, fault.New(fault.Usage, cmp.Or(flagHints[f.Rule], f.Fix), "%s", f.MessageWithEvidence())
		}
	}
	return files, nil
}

// combined returns how many nodes have both roles.
func (r *Request) combined() int {
	if r.Combined {
		return r.Controllers
	}
	return 0
}

func (r *Request) check() error {
	switch {
	case r.Controllers < 1:
		return errors.New("--controllers must be at least 1")
	case r.Brokers < max(1, r.combined()):
		return fmt.Errorf("invalid value %d for --brokers: must be at least %d, including combined "+
			"nodes", r.Brokers, max(1, r.combined()))
	case r.Brokers > 10_000:
		return fmt.Errorf("invalid value %d for --brokers: must be at most 10000", r.Brokers)
	case r.Dynamic && r.Release < release.V3_9:
		return fault.New(fault.Usage, "remove --dynamic, or pass a later --kafka-version",
			"a dynamic quorum requires Kafka 3.9 or later, but the version is %s", r.Release)
	case !slices.Contains([]string{NoSASL, Scram256, Scram512}, r.SASL):
		return fmt.Errorf("invalid value %q for --sasl: must be %s, %s or %s", r.SASL, NoSASL, Scram256, Scram512)
	case r.SASL != NoSASL && r.Release < release.V3_5:
		return fault.New(fault.Usage, "remove --sasl, or pass a later --kafka-version",
			"SCRAM in KRaft mode requires Kafka 3.5 or later, but the version is %s", r.Release)
	}
	for _, dir := range []string{r.LogDir, r.MetadataDir, r.TLSDir} {
		if !strings.HasPrefix(dir, "/") || strings.ContainsAny(dir, ", \t\r\n\\#") {
			return fmt.Errorf("invalid directory %q: must be an absolute path with no spaces, commas or "+
				"backslashes", dir)
		}
	}
	return nil
}

// hostName is a name of labels; one without a letter would be an address.
var hostName = text.LazyRegexp(`^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$`)

// nodes lists controllers first, then brokers.
func (r *Request) nodes() ([]Node, error) {
	var nodes []Node
	for i := range r.Controllers {
		nodes = append(nodes, Node{ID: i + 1, Roles: config.Roles{Controller: true, Broker: r.Combined}})
	}
	for i := range r.Brokers - r.combined() {
		nodes = append(nodes, Node{ID: firstBroker + i, Roles: config.Roles{Broker: true}})
	}
	counts, hosts, brokers := map[string]int{}, map[string]string{}, 0
	for i := range nodes {
		n := &nodes[i]
		counts[n.Role()]++
		n.number = strconv.Itoa(counts[n.Role()])
		n.Name = n.Fill("{role}-{n}")
		n.ClientPort, n.ControllerPort, n.InternalPort = 9092, 9093, 9094
		if r.Local != nil {
			n.Host = "localhost"
			n.ClientPort, n.ControllerPort, n.InternalPort = r.Local[PortsPerNode*i], r.Local[PortsPerNode*i+1], r.Local[PortsPerNode*i+2]
			continue
		}
		n.Host = n.Fill(r.HostPattern)
		if !hostName().MatchString(n.Host) || strings.Trim(n.Host, "0123456789.") == "" {
			return nil, fmt.Errorf("--host-pattern %q produces %q, which is not a host name; use a valid DNS name", r.HostPattern, n.Host)
		}
		if other, taken := hosts[strings.ToLower(n.Host)]; taken {
			return nil, fault.New(fault.Usage, "include {id}, or both {role} and {n}, in --host-pattern",
				"--host-pattern %q gives %s and %s the same host name %q", r.HostPattern, other, n.Name, n.Host)
		}
		hosts[strings.ToLower(n.Host)] = n.Name
		if n.Broker && len(r.Racks) > 0 {
			n.Rack = r.Racks[brokers%len(r.Racks)]
			brokers++
		}
	}
	return nodes, nil
}

//go:embed *.tmpl
var sources embed.FS

var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"quote": text.ShellQuote, "join": strings.Join}).ParseFS(sources, "*.tmpl"))
})

// Next shows how to go on from the files, once they are in a directory, to a running cluster: commands to paste into a shell.
func Next(r Request, files []File) string {
	steps := struct {
		page
		Controller, Broker, Names string
	}{page: page{Request: r}}
	for _, f := range files {
		steps.nodes, steps.Names = append(steps.nodes, f.Node), steps.Names+" "+f.Node.Name
		if f.Node.Controller {
			steps.Controller = cmp.Or(steps.Controller, path.Join(r.Dir, f.Name))
		} else {
			steps.Broker = cmp.Or(steps.Broker, path.Join(r.Dir, f.Name))
		}
	}
	name := "next.tmpl"
	if r.Local != nil {
		name = "local.tmpl"
	}
	var text strings.Builder
	_ = templates().ExecuteTemplate(&text, name, steps) // a test runs it
	return text.String()
}

// page is what the template asks for besides the fields of the request and of the node.
type page struct {
	Request
	Node
	nodes []Node
}

// Voters returns the controllers.
func (p page) Voters() []Node { return p.nodes[:p.Controllers] }

// Bind returns the address that the node listens on; empty for all.
func (p page) Bind() string {
	if p.Local != nil {
		return p.Host
	}
	return ""
}

// SuperUsers returns the nodes themselves.
func (p page) SuperUsers() string {
	return strings.Join(text.Each(p.nodes, func(n Node) string { return "User:" + n.Host }), ";")
}

// Scram returns the mechanism clients log in with, as the settings name it; empty for none.
func (p page) Scram() string {
	return strings.TrimPrefix(strings.ToUpper(p.SASL), strings.ToUpper(NoSASL))
}

// Replicas returns how many replicas a partition gets, and Spare how many have to be in sync.
func (p page) Replicas() int { return min(3, p.Brokers) }

// Spare leaves out one replica, so that a broker can be restarted.
func (p page) Spare() int { return max(1, p.Replicas()-1) }

// ControllersAdvertise reports whether a controller registers with what it advertises; up to 3.8 it must not advertise.
func (p page) ControllersAdvertise() bool { return p.Release >= release.V3_9 }

// BrokersHaveDefaults reports whether brokers use default.replication.factor. Later only controllers do, and brokers that have it warn at every start.
func (p page) BrokersHaveDefaults() bool { return p.Release <= release.V4_2 }

// OnlyControllersHaveDefaults reports whether there are brokers whose default.replication.factor differs from the controllers'.
func (p page) OnlyControllersHaveDefaults() bool {
	return !p.BrokersHaveDefaults() && p.Replicas() > 1 && (!p.Combined || p.Brokers > p.Controllers)
}

// ShareGroups reports whether the release has the topic of share groups.
func (p page) ShareGroups() bool { return p.Release >= release.V4_0 }

// flagHints replaces the fix of a finding in the generated files, which names
// configuration keys, with a hint that names the flags of init.
var flagHints = map[string]string{
	validate.EvenQuorum.Slug:        "pass --controllers 3 or --controllers 5",
	validate.QuorumTooLarge.Slug:    "pass --controllers 3 or --controllers 5",
	validate.RackUnbalanced.Slug:    "list at least 3 racks in --racks, each only once, or omit --racks",
	validate.LogDirInTmp.Slug:       "set --log-dir and --metadata-dir to directories on persistent storage",
	validate.LogDirOverlap.Slug:     "set --log-dir and --metadata-dir so that neither is inside the other",
	validate.MetadataDirShared.Slug: "set --log-dir and --metadata-dir to different directories",
}
