// Package remote talks to a running cluster over the Kafka protocol, as Kafka's own tools do: with the settings of a
// client.properties, one request at a time, and an error in plain words within seconds.
package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Scheme is how the address of a cluster begins: kafka://host:port,host:port.
const Scheme = "kafka://"

// DefaultTimeout is how long a server may be silent.
const DefaultTimeout = 5 * time.Second

// Options say how to reach a cluster.
type Options struct {
	Servers    []string          // host:port, as given
	Role       Role              // the kind of listener at Servers, if it is known
	Properties map[string]string // those of a Java client.properties
	Unusable   error             // why Properties cannot be used, or there are no Servers; nil if all is well
	// Origins is set if Properties come from a node's configuration. It has the name under
	// which the user knows each property, such as a key with a listener prefix.
	Origins map[string]string
	// ControllerSettings, if not nil, apply to the controllers that one of the Servers refers to.
	ControllerSettings *Settings
	// ReadFile reads the files that Properties name, with the rights of whoever wrote them; nil for one's own.
	ReadFile func(name string) ([]byte, error)
	Resolve  map[string]string // gives for an advertised host:port one that can be reached from here
	// Dial, if it is not nil, opens the connections to all servers that Resolve does not map.
	// TLS still verifies the name of the server.
	Dial DialFunc
	// Timeout is how long a server has to connect and log us in, and then how long it may be silent; 0 is DefaultTimeout.
	Timeout time.Duration
	Until   time.Time // when all requests end; zero for no end
	// OnDial, if it is not nil, is called after every attempt to open a TCP connection, possibly concurrently.
	// The address differs from the server if Resolve maps the server.
	OnDial func(server, address string, err error)
}

// Cluster is a running cluster. It keeps one connection to each server it was asked to talk to, and sends one request at a time there.
type Cluster struct {
	options  Options
	security *security

	controllerSecurity *security // nil without Options.ControllerSettings
	controllers        sync.Map  // the keys are the controllers' advertised addresses

	mu    sync.Mutex
	seats map[string]*seat
}

type seat struct {
	cluster *Cluster
	server  string
	mu      sync.Mutex
	conn    *conn
}

// Server returns host:port.
func Server[Port int | int32 | uint16](host string, port Port) string {
	return config.HostPort{Host: host, Port: int(port)}.String()
}

// ParseAddress reads kafka://host:port[,host:port…].
func ParseAddress(address string) ([]string, error) {
	list, ok := strings.CutPrefix(address, Scheme)
	servers := strings.Split(strings.TrimSuffix(list, "/"), ",")
	if !ok || list == "" {
		return nil, fault.New(fault.Usage, addressHint, "invalid cluster address %q", address)
	}
	return servers, checkServers(servers)
}

const addressHint = "use " + Scheme + "HOST:PORT, with commas between servers; controllers usually listen on " +
	"port 9093 and brokers on port 9092"

func checkServers(servers []string) error {
	for _, server := range servers {
		host, port, err := net.SplitHostPort(server)
		if n, _ := strconv.ParseUint(port, 10, 16); err != nil || host == "" || n == 0 {
			return fault.New(fault.Usage, addressHint, "invalid address %q: must be HOST:PORT", server)
		}
	}
	return nil
}

// Connect checks the addresses and loads the security settings. It does not use the network
// yet. It returns an error if a client properties file is invalid. Unsupported settings, and
// those of a node, are not an error until a server accepts a connection; see [IsUnusable].
func Connect(o Options) (*Cluster, error) {
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	if len(o.Servers) == 0 {
		return nil, cmp.Or[error](o.Unusable, fault.New(fault.Usage, addressHint,
			"no server address was specified"))
	}
	if err := checkServers(o.Servers); err != nil {
		return nil, err
	}

	c := &Cluster{options: o, seats: map[string]*seat{}}
	c.security = loadSecurity(Settings{
		Properties: o.Properties,
		Origins:    o.Origins,
		ReadFile:   o.ReadFile,
		Unusable:   o.Unusable,
	})
	if err := c.security.unusable; err != nil && o.Origins == nil && !errors.Is(err, ErrUnsupported) {
		return nil, err
	}
	if o.ControllerSettings != nil {
		c.controllerSecurity = loadSecurity(*o.ControllerSettings)
	}
	return c, nil
}

// Servers returns the servers as given.
func (c *Cluster) Servers() []string { return c.options.Servers }

// Split gives a cluster of one server for each address that the names of the servers have: one name may stand for several nodes, as that of a
// headless service does.
func (c *Cluster) Split(ctx context.Context) []*Cluster {
	var all []*Cluster
	for _, server := range c.options.Servers {
		host, port, _ := net.SplitHostPort(cmp.Or(c.options.Resolve[server], server)) // Connect checked it
		addresses, err := net.DefaultResolver.LookupHost(ctx, host)
		if err != nil {
			addresses = []string{host} // connecting says what is wrong
		}
		for _, address := range addresses {
			o := c.options
			o.Servers, o.Resolve = []string{server}, map[string]string{server: net.JoinHostPort(address, port)}
			all = append(all, &Cluster{options: o, security: c.security, seats: map[string]*seat{}})
		}
	}
	return all
}

// An Answer holds a server's reply, or the error of asking it.
type Answer[T any] struct {
	Value T
	Err   error
}

// First asks all servers at once, because those that are down take long. It returns the first answer without an error, alone; if there is none,
// all answers in the order of the servers, so that the same trouble always gets the same words.
func First[T any](ctx context.Context, servers []string, ask func(ctx context.Context, server string) (T, error)) []Answer[T] {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, done := make([]Answer[T], len(servers)), make(chan int, len(servers))
	for i, server := range servers {
		go func() {
			answers[i].Value, answers[i].Err = ask(ctx, server)
			done <- i
		}()
	}
	for range servers {
		if i := <-done; answers[i].Err == nil {
			return answers[i : i+1]
		}
	}
	return answers
}

// Connected returns those of the servers that have answered, and with which there still is a connection.
func (c *Cluster) Connected() []string {
	return slices.DeleteFunc(slices.Clone(c.options.Servers), func(server string) bool {
		at := c.seat(server)
		at.mu.Lock()
		defer at.mu.Unlock()
		return at.conn == nil
	})
}

// At returns a server, for the method RequestWith of requests. Each is sent once.
func (c *Cluster) At(server string) kmsg.Requestor { return c.seat(server) }

func (c *Cluster) seat(server string) *seat {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seats[server] == nil {
		c.seats[server] = &seat{cluster: c, server: server}
	}
	return c.seats[server]
}

// Request sends a request, unless the server does not list it among those it takes.
func (s *seat) Request(ctx context.Context, req kmsg.Request) (resp kmsg.Response, err error) {
	err = s.with(ctx, func(conn *conn) error {
		if err := conn.choose(req); err != nil {
			return err
		}
		resp, err = conn.exchange(req)
		return err
	})
	return resp, err
}

// Versions returns what a server says about itself before any login: the requests it takes, and the features it knows of.
func (c *Cluster) Versions(ctx context.Context, server string) (versions *kmsg.ApiVersionsResponse, err error) {
	err = c.seat(server).with(ctx, func(conn *conn) error {
		versions = conn.versions
		return nil
	})
	return versions, err
}

// DescribeQuorum asks a server how the controllers do: the leader knows, and brokers ask it. There is one partition in the answer.
func (c *Cluster) DescribeQuorum(ctx context.Context, server string) (*kmsg.DescribeQuorumResponse, error) {
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic, topic.Partitions = metadataTopic, []kmsg.DescribeQuorumRequestTopicPartition{kmsg.NewDescribeQuorumRequestTopicPartition()}
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	answer, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.Refused(server, "Describe", answer.ErrorCode, answer.ErrorMessage); err != nil {
		return nil, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return nil, fault.New(fault.Failure, "", "%s returned no information about the quorum", server)
	}
	c.noteControllers(answer)
	return answer, nil
}

// Takes reports whether a server takes a kind of request.
func (c *Cluster) Takes(ctx context.Context, server string, kind kmsg.Key) (bool, error) {
	versions, err := c.Versions(ctx, server)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(versions.ApiKeys, func(key kmsg.ApiVersionsResponseApiKey) bool { return key.ApiKey == int16(kind) }), nil
}

// IsBroker reports whether a server is a broker's listener: controllers do not take requests for metadata.
func (c *Cluster) IsBroker(ctx context.Context, server string) (bool, error) {
	return c.Takes(ctx, server, kmsg.Metadata)
}

// DescribeCluster lists the nodes of a server's kind: the brokers that are not fenced, or the controllers.
func (c *Cluster) DescribeCluster(ctx context.Context, server string) (*kmsg.DescribeClusterResponse, error) {
	broker, err := c.IsBroker(ctx, server)
	if err != nil {
		return nil, err
	}
	req, right := kmsg.NewPtrDescribeClusterRequest(), "Describe"
	if !broker {
		req.EndpointType, right = 2, "Alter"
	}
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	return resp, c.Refused(server, right, resp.ErrorCode, resp.ErrorMessage)
}

// inTime returns a context that ends when all requests do.
func (c *Cluster) inTime(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.options.Until.IsZero() {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, c.options.Until)
}

// isLate reports whether all requests end so soon that the silence of a server that is asked now means nothing.
func (c *Cluster) isLate() bool {
	if c.options.Until.IsZero() {
		return false
	}
	soon, end := context.WithDeadline(context.Background(), c.options.Until.Add(-min(time.Second, c.options.Timeout/2)))
	defer end()
	return soon.Err() != nil
}

// with calls do with the connection to the server, and explains its error. A connection that failed is not used again.
func (s *seat) with(ctx context.Context, do func(*conn) error) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := &s.cluster.options
	ctx, end := s.cluster.inTime(ctx)
	defer end()
	late := s.cluster.isLate()
	defer func() {
		if late && errors.Is(ctx.Err(), context.DeadlineExceeded) && err != nil {
			err = fault.New(fault.Failure, "increase --timeout", "%s %w", s.server, errLate)
		}
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(o.Timeout, func() { cancel(os.ErrDeadlineExceeded) })
	defer silence.Stop()
	if s.conn == nil {
		if s.conn, err = s.cluster.open(ctx, s.server); err != nil {
			return s.cluster.explainOpen(ctx, s.server, err)
		}
	}
	s.conn.heard = func() { silence.Reset(o.Timeout) }
	s.conn.heard()
	stop := context.AfterFunc(ctx, s.conn.interrupt)
	err = do(s.conn)
	if _, explained := errors.AsType[*fault.Error](err); !stop() || err != nil && !explained {
		_ = s.conn.Close() // it failed already, or is cut off
		s.conn = nil
	}
	if err != nil {
		return s.cluster.explain(ctx, s.server, err)
	}
	return nil
}

// Close closes all connections.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	for _, at := range c.seats {
		at.mu.Lock()
		if at.conn != nil {
			err = errors.Join(err, at.conn.Close())
		}
		at.conn = nil
		at.mu.Unlock()
	}
	return err
}

// BrokerConfig is a configuration of a running broker. Kafka does not show the values of secrets.
type BrokerConfig struct {
	Value *string // what the broker goes by; nil when it is a secret, or has no value
	File  *string // what the node's configuration said when it started; nil when it did not have the key, or for a secret
	// InFile means that the configuration had the key, and Dynamic that a value set in the cluster counts instead.
	InFile, Dynamic bool

	// First is the synonym with the highest precedence. It differs from Value if the broker
	// has rejected a change. It is nil for a secret, and if that synonym is another key.
	First *Synonym
}

// Synonym is a value that a broker has for a key. Kafka's default counts as [config.FromFile].
type Synonym struct {
	Value  string
	Source config.Source
}

// BrokerConfigs are some configurations of a running broker, with its defaults; without keys they are all it has. A broker answers for
// itself alone, so the IDs of all brokers that it may be are asked for.
func (c *Cluster) BrokerConfigs(ctx context.Context, server string, ids []int32, keys ...string) (map[string]BrokerConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = true
	for _, id := range ids {
		one := kmsg.NewDescribeConfigsRequestResource()
		one.ResourceType, one.ResourceName, one.ConfigNames = kmsg.ConfigResourceTypeBroker, fmt.Sprint(id), keys
		req.Resources = append(req.Resources, one)
	}
	answer, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	refused := fmt.Errorf("%s is not a broker of this cluster", server)
	for _, one := range answer.Resources {
		if err := c.Refused(server, "DescribeConfigs", one.ErrorCode, one.ErrorMessage); err != nil {
			refused = err
			continue
		}
		values := map[string]BrokerConfig{}
		for _, found := range one.Configs {
			values[found.Name] = newBrokerConfig(&found)
		}
		return values, nil
	}
	return nil, refused
}

func newBrokerConfig(found *kmsg.DescribeConfigsResponseResourceConfig) BrokerConfig {
	b := BrokerConfig{Value: found.Value}
	for i, from := range found.ConfigSynonyms {
		if from.Name != found.Name {
			continue
		}
		if i == 0 && from.Value != nil {
			b.First = &Synonym{Value: *from.Value, Source: sourceOf(from.Source)}
		}
		switch from.Source {
		case kmsg.ConfigSourceStaticBrokerConfig:
			b.File, b.InFile = from.Value, true
		case kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig:
			b.Dynamic = true
		}
	}
	return b
}

func sourceOf(source kmsg.ConfigSource) config.Source {
	switch source {
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return config.FromBroker
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return config.FromDefault
	default:
		return config.FromFile
	}
}

// Difference is a key of which a node runs with another value than its file has. A secret is not shown.
type Difference struct{ Key, Runs, File string }

func (d Difference) String() string {
	shown := func(value string) string { return cmp.Or(value, "no value") }
	return fmt.Sprintf("%s (running with %s, file has %s)", d.Key, shown(d.Runs), shown(d.File))
}

// Edited compares a node's configuration with what the running broker says: since is what changed after it started, and overridden what a
// value set in the cluster replaces. Secrets cannot be compared, but for whether they are there.
func Edited(node *config.Node, running map[string]BrokerConfig) (since, overridden []Difference) {
	inFile := map[string]bool{}
	for _, entry := range node.Props.Deciding() {
		inFile[entry.Key] = true
		is, known := running[entry.Key]
		now, plain := node.Text(entry.Key)
		d := Difference{Key: entry.Key, File: now}
		if release.Sensitive(entry.Key) {
			d.File = release.Redacted
		}
		switch {
		case !known || !plain:
		case !is.InFile:
			since = append(since, d)
		case is.File == nil:
		case java.Trim(*is.File) != now:
			d.Runs = *is.File
			since = append(since, d)
		case is.Dynamic && is.Value != nil && *is.Value != now:
			d.Runs = *is.Value
			overridden = append(overridden, d)
		}
	}
	for key, is := range running {
		if is.InFile && !inFile[key] && key != "broker.id" && key != "node.id" { // Kafka adds the one to the other
			d := Difference{Key: key, Runs: release.Redacted}
			if is.File != nil {
				d.Runs = *is.File
			}
			since = append(since, d)
		}
	}
	slices.SortFunc(since, func(a, b Difference) int { return cmp.Compare(a.Key, b.Key) })
	return since, overridden
}
