// Package scaffold generates the configuration files of a new cluster.
//
// [Plan] renders server.properties.tmpl for each node of a [Request] and then lints the
// result, so the files pass both Kafka's own checks and the linter's production profile. If
// the request asks for something that the profile warns about, such as combined nodes, the
// files contain a kraftctl:ignore comment with the reason. [Next] returns the commands that
// format and start the nodes, and [Identity] the file that keeps the IDs in those commands.
package scaffold

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// The values of [Request.SASL].
const (
	NoSASL   = "none" // clients authenticate only with TLS, if at all
	Scram256 = "scram-sha-256"
	Scram512 = "scram-sha-512"
)

// PortsPerNode is the maximum number of ports on which a node listens.
const PortsPerNode = 3

const (
	// firstBrokerID is the ID of the first dedicated broker. The lower IDs are reserved for
	// controllers, including those that are added later.
	firstBrokerID = 101

	// maxBrokers limits [Request.Brokers].
	maxBrokers = 10_000
)

// The ports of nodes that have their own hosts.
const (
	defaultClientPort     = 9092
	defaultControllerPort = 9093
	defaultInternalPort   = 9094
)

// Request describes the cluster to generate.
type Request struct {
	// Release is the Kafka version that the nodes will run.
	Release release.Release
	// Controllers is the number of controllers: 1, 3 or 5.
	Controllers int
	// Brokers is the number of brokers, including combined nodes.
	Brokers int
	// Combined gives every controller the broker role too.
	Combined bool
	// Dynamic selects a dynamic quorum, which requires Kafka 3.9 or later.
	Dynamic bool
	// TLS enables encryption and authentication on all listeners.
	TLS bool
	// SASL is the mechanism for clients: NoSASL, Scram256 or Scram512.
	SASL string

	// HostPattern is the host name of each node, with the placeholders of [Node.Fill].
	HostPattern string
	// LogDir is the directory for topic data. It may contain the same placeholders.
	LogDir string
	// MetadataDir is the directory of the metadata log. It may contain the same placeholders.
	MetadataDir string
	// TLSDir is the directory that contains node.pem and ca.pem on each node.
	TLSDir string
	// Racks, if any, are assigned to the brokers round-robin.
	Racks []string
	// Local makes all nodes listen on localhost. HostPattern and Racks are then ignored.
	Local bool
	// Ports lists the free ports for Local, PortsPerNode for each node.
	Ports []int

	// The remaining fields are needed only by [Next] and [Identity].

	Dir          string // the directory that contains the generated files
	ClusterID    clusterid.ID
	DirectoryIDs []clusterid.ID // the metadata directory of each controller in a dynamic quorum
	Program      string         // the command that runs kraftctl on this machine
	Start        string         // the local kafka-server-start.sh; empty to use the PATH
}

// File is a generated file.
type File struct {
	Name string // for example "broker-1.properties"
	Text string // the content of the file
	Node Node   // the node that the file configures; zero for the result of [Identity]
}

// Node is a node of the generated cluster.
type Node struct {
	ID int
	config.Roles
	Name string // for example "broker-1"
	Host string
	Rack string // empty if the node has no rack

	// The ports of the listeners. A node uses only those that its roles need.
	ClientPort     int
	InternalPort   int
	ControllerPort int

	number int // the position among the nodes with the same Role, starting at 1
}

// Fill replaces the placeholders in pattern: {role} with [Node.Role], {n} with the node's
// number within that role, starting at 1, and {id} with its node.id.
func (n Node) Fill(pattern string) string {
	replacer := strings.NewReplacer("{role}", n.Role(), "{n}", strconv.Itoa(n.number), "{id}", strconv.Itoa(n.ID))
	return replacer.Replace(pattern)
}

// Role returns "controller", "broker", or "kafka" for a combined node.
func (n Node) Role() string {
	switch {
	case n.Broker && n.Controller:
		return "kafka"
	case n.Controller:
		return "controller"
	}
	return "broker"
}

// Plan returns the file of each node, controllers first. If the request cannot be met, the
// error describes the problem in terms of the flags of "kraftctl init".
func Plan(r Request) ([]File, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	nodes, err := r.layOutNodes()
	if err != nil {
		return nil, err
	}

	files := make([]File, len(nodes))
	for i, node := range nodes {
		var properties strings.Builder
		data := templateData{Request: r, Node: node, nodes: nodes}
		if err := templates().ExecuteTemplate(&properties, "server.properties.tmpl", data); err != nil {
			return nil, err
		}
		files[i] = File{Name: node.Name + ".properties", Text: properties.String(), Node: node}
	}

	// A controller and a broker have all of the directories.
	if err := r.checkDirectories(files[0], files[len(files)-1]); err != nil {
		return nil, err
	}
	if err := r.lint(files); err != nil {
		return nil, err
	}
	return files, nil
}

// checkDirectories returns an error if 'kraftctl format' would refuse a directory in one of files.
func (r *Request) checkDirectories(files ...File) error {
	hint := "choose another path for --log-dir or --metadata-dir"
	if r.Local {
		hint = "choose a directory with another path"
	}

	for _, file := range files {
		node := config.Check([]byte(file.Text), config.Options{Release: r.Release}).Node
		for _, misreading := range node.MisreadDirectories() {
			return fault.New(fault.Usage, hint, "%s", misreading.Headline)
		}
	}
	return nil
}

// flagHints replaces the fix of a finding in the generated files, which names
// configuration keys, with a hint that names the flags of init.
var flagHints = map[string]string{
	rules.EvenQuorum.Slug:        "pass --controllers 3 or --controllers 5",
	rules.QuorumTooLarge.Slug:    "pass --controllers 3 or --controllers 5",
	rules.RackUnbalanced.Slug:    "list at least 3 racks in --racks, each only once, or omit --racks",
	rules.LogDirInTmp.Slug:       "set --log-dir and --metadata-dir to directories on persistent storage",
	rules.LogDirOverlap.Slug:     "set --log-dir and --metadata-dir so that neither is inside the other",
	rules.MetadataDirShared.Slug: "set --log-dir and --metadata-dir to different directories",
}

// lint returns the first unacceptable finding in files as an error. A production cluster
// must have no findings. A local cluster may have warnings, for example about a temporary
// directory.
func (r *Request) lint(files []File) error {
	options := validate.Options{Release: r.Release, Profile: model.Production}
	failLevel := finding.Info
	if r.Local {
		options.Profile = model.DefaultProfile
		failLevel = finding.Error
	}

	sources := make([]find.Source, len(files))
	for i, file := range files {
		sources[i] = find.Source{Path: file.Name, Text: []byte(file.Text)}
	}
	for _, f := range validate.Check(sources, options).Findings {
		if f.Severity < failLevel {
			continue
		}
		hint, hasFlagHint := flagHints[f.Rule]
		if !hasFlagHint {
			hint = f.Fix.Text
		}
		return fault.New(fault.Usage, hint, "%s", f.MessageWithEvidence())
	}
	return nil
}

// combinedNodeCount returns the number of nodes that have both roles.
func (r *Request) combinedNodeCount() int {
	if r.Combined {
		return r.Controllers
	}
	return 0
}

// check rejects requests for which no files can be generated.
func (r *Request) check() error {
	minBrokers := max(1, r.combinedNodeCount())
	switch {
	case r.Controllers < 1:
		return errors.New("--controllers must be at least 1")
	case r.Brokers < minBrokers:
		return fmt.Errorf("invalid value %d for --brokers: must be at least %d, including combined nodes",
			r.Brokers, minBrokers)
	case r.Brokers > maxBrokers:
		return fmt.Errorf("invalid value %d for --brokers: must be at most %d", r.Brokers, maxBrokers)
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
		if !isUsableDirectory(dir) {
			return fmt.Errorf("invalid directory %q: must be an absolute path with no commas, backslashes, "+
				"control characters or trailing spaces", dir)
		}
	}
	return nil
}

// isUsableDirectory reports whether dir is an absolute path, such as /data or C:/data, that Kafka
// reads unchanged. Kafka splits log.dirs at commas, and trims each entry.
func isUsableDirectory(dir string) bool {
	hasDrive := dir != "" && strings.HasPrefix(dir[1:], ":/")
	isAbsolute := hasDrive || strings.HasPrefix(dir, "/")
	isMangled := strings.ContainsAny(dir, `,\`) || strings.ContainsFunc(dir, unicode.IsControl) ||
		strings.HasSuffix(dir, " ")
	return isAbsolute && !isMangled
}

// layOutNodes returns the nodes of the cluster with their IDs, hosts, ports and racks,
// controllers first.
func (r *Request) layOutNodes() ([]Node, error) {
	var nodes []Node
	for i := range r.Controllers {
		nodes = append(nodes, Node{
			ID:     i + 1,
			Roles:  config.Roles{Controller: true, Broker: r.Combined},
			number: i + 1,
		})
	}
	for i := range r.Brokers - r.combinedNodeCount() {
		nodes = append(nodes, Node{ID: firstBrokerID + i, Roles: config.Roles{Broker: true}, number: i + 1})
	}
	for i := range nodes {
		nodes[i].Name = nodes[i].Fill("{role}-{n}")
	}

	if r.Local {
		assignLocalPorts(nodes, r.Ports)
		return nodes, nil
	}
	if err := assignHosts(nodes, r.HostPattern); err != nil {
		return nil, err
	}
	assignRacks(nodes, r.Racks)
	return nodes, nil
}

// assignLocalPorts puts the nodes on localhost and gives each PortsPerNode of the ports.
func assignLocalPorts(nodes []Node, ports []int) {
	for i := range nodes {
		n := &nodes[i]
		nodePorts := ports[PortsPerNode*i:]
		n.Host = "localhost"
		n.ClientPort = nodePorts[0]
		n.ControllerPort = nodePorts[1]
		n.InternalPort = nodePorts[2]
	}
}

// dnsLabel matches 1 to 63 letters, digits and hyphens, with no hyphen at either end.
const dnsLabel = `[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?`

var dnsName = text.LazyRegexp(`^` + dnsLabel + `(\.` + dnsLabel + `)*$`)

// isHostName reports whether host is a valid DNS name and does not look like an IP address.
func isHostName(host string) bool {
	isNumeric := strings.Trim(host, "0123456789.") == ""
	return dnsName().MatchString(host) && !isNumeric
}

// assignHosts gives each node its own host, named after pattern, and the default ports.
func assignHosts(nodes []Node, pattern string) error {
	nodeByHost := map[string]string{}
	for i := range nodes {
		n := &nodes[i]
		n.Host = n.Fill(pattern)
		n.ClientPort = defaultClientPort
		n.ControllerPort = defaultControllerPort
		n.InternalPort = defaultInternalPort
		if !isHostName(n.Host) {
			return fmt.Errorf("--host-pattern %q produces %q, which is not a host name; use a valid DNS name",
				pattern, n.Host)
		}

		host := strings.ToLower(n.Host) // DNS ignores case
		if other, taken := nodeByHost[host]; taken {
			return fault.New(fault.Usage, "include {id}, or both {role} and {n}, in --host-pattern",
				"--host-pattern %q gives %s and %s the same host name %q", pattern, other, n.Name, n.Host)
		}
		nodeByHost[host] = n.Name
	}
	return nil
}

// assignRacks distributes the brokers over racks round-robin.
func assignRacks(nodes []Node, racks []string) {
	if len(racks) == 0 {
		return
	}
	assigned := 0
	for i := range nodes {
		if nodes[i].Broker {
			nodes[i].Rack = racks[assigned%len(racks)]
			assigned++
		}
	}
}
