package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	asks "github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

type node struct {
	*config.Node
	log *log // what it has logged; nil when that is not known
	// runs means that its process was found, refused that Kafka refuses the file, and does not come to the disks.
	runs, refused bool

	self      quorum.Member
	listeners []quorum.Listener
	unready   []quorum.Check // the roles that it does not serve
	// up means that something listens at one of its ports, ready that it serves all its roles.
	up, ready bool
	err       error
}

var usual = []string{
	"/etc/kafka/server.properties", "/etc/kafka/kraft/server.properties", "/etc/kafka/kafka.properties",
	"/opt/kafka/config/server.properties", "/opt/kafka/config/kraft/server.properties",
}

// gather finds out what there is to examine.
func (e *examination) gather(args []string) error {
	running := processes("/proc")
	named := len(args)+len(e.configs) > 0
	if !named {
		for _, p := range running {
			e.configs = append(e.configs, p.config)
		}
		if at := slices.IndexFunc(usual, isRegular); at >= 0 && len(running) == 0 {
			e.configs = []string{usual[at]}
		}
		if len(e.configs) == 0 {
			return cli.UsageError(errors.New("cannot find a Kafka node on this machine"),
				"pass the node's configuration file: kraftctl doctor -c server.properties")
		}
	}
	var paths []string
	for _, arg := range args {
		configs, err := e.sort(arg)
		if err != nil {
			return err
		}
		paths = append(paths, configs...)
	}
	slices.Sort(e.configs)
	e.configs = slices.Compact(e.configs)
	var err error
	if e.sources, err = validate.Find(fsx.OS{}, e.app.LookupEnv, e.app.In, paths); err != nil {
		return cli.UsageError(err, "")
	}
	e.sources.Partial = len(paths) == 0 || e.sources.Partial && len(e.configs) == 0
	jars := slices.Concat(e.configs, paths)
	for _, p := range running {
		if slices.Contains(e.configs, p.config) && p.jar != "" {
			jars = append(jars, p.jar)
		}
	}
	if e.release, err = e.app.ReleaseOr(e.kafkaVersion, release.Newest(), jars...); err != nil {
		return err
	}
	for _, file := range e.configs {
		if err := e.addNode(file, running, named); err != nil && named {
			return err
		} else if err != nil {
			e.skip(file, err)
		}
	}
	if len(e.nodes) == 1 && len(e.logs) == 1 {
		e.nodes[0].log, e.logs = e.logs[0], nil
	}
	if len(e.sources.Sources)+len(e.dirs)+len(e.addresses)+len(e.logs)+len(e.found.NotChecked) == 0 {
		quoted := strings.Join(text.Each(args, strconv.Quote), ", ")
		return cli.UsageError(fmt.Errorf("no configuration files or log directories found in %s", quoted), argumentsHint)
	}
	return nil
}

// sort finds out what an argument is; configs are the paths that may hold configurations.
func (e *examination) sort(arg string) (configs []string, err error) {
	if cli.IsCluster(arg) {
		e.addresses = append(e.addresses, arg)
		return nil, nil
	}
	if arg == validate.Stdin {
		return e.stdin()
	}
	info, err := os.Stat(arg)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, cli.UsageError(fmt.Errorf("path %q does not exist", arg), argumentsHint)
	case err != nil:
		return nil, cli.UsageError(err, argumentsHint)
	case info.IsDir():
		if dirs, err := metalog.Find(fsx.Dir(fsx.OS{}, arg), ".", arg); err == nil && len(dirs) > 0 {
			e.dirs = append(e.dirs, arg)
		}
		return []string{arg}, nil
	case !info.Mode().IsRegular():
		return nil, cli.UsageError(&fs.PathError{Op: "open", Path: arg, Err: fsx.ErrNotRegular}, "save the input to a regular file and pass that file")
	case e.isLog(arg):
	case !cli.IsConfig(arg):
		e.dirs = append(e.dirs, arg)
	case strings.HasSuffix(arg, ".properties"):
		e.configs = append(e.configs, arg)
	default:
		return []string{arg}, nil
	}
	return nil, nil
}

// addNode reads the configuration of a node of this machine as the node would. Even a refused one says where the directories are.
func (e *examination) addNode(file string, running []process, named bool) error {
	n, logged := &node{}, logBeside(file)
	read, by, err := readConfig(e.app, file, running, named)
	if err != nil {
		return err
	}
	var overrides []config.Property
	if by != nil {
		logged, n.runs, overrides = by.log, true, by.overrides
	}
	e.reading[file] = read.Options(e.release, overrides...)
	verdict := read.Check(e.release, overrides...)
	source := validate.Source{Path: file, Text: read.Text}
	if at := slices.IndexFunc(e.sources.Sources, func(s validate.Source) bool { return s.Path == file }); at >= 0 {
		e.sources.Sources[at] = source
	} else {
		e.sources.Sources = append(e.sources.Sources, source)
	}
	n.Node, n.refused = verdict.Node, verdict.Refusal != nil
	if l := (&log{disk: read.Disk, name: logged}); logged != "" && (by != nil || l.mayBeOf(n.NodeID)) {
		n.log = l
	}
	if !n.refused || n.IsSet("log.dirs") || n.IsSet("log.dir") {
		e.nodes = append(e.nodes, n)
	}
	return nil
}

// readConfig reads the configuration of a node with the rights of the node's user: that of the process that runs with it, or else the owner of
// the file. A process whose user may not read the file has not read it either; unless a person has named the file, nobody reads it then.
func readConfig(app *cli.App, file string, running []process, named bool) (*cli.Configuration, *process, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, nil, cli.UnreadableConfig(&fs.PathError{Op: "open", Path: file, Err: fsx.ErrNotRegular})
	}
	var denied error
	for i, p := range running {
		if !fsx.Same(fsx.OS{}, p.config, file) {
			continue
		}
		if p.user.UID == 0 { // then it is the file that counts: somebody else may write it
			read, err := app.ReadConfig(file)
			return read, &running[i], err
		}
		user, err := fsx.As(p.user.Who("runs the Kafka process"))
		if err != nil {
			return nil, nil, err
		}
		read, err := cli.ReadConfigAs(user, p.env, file)
		if err == nil {
			return read, &running[i], nil
		}
		denied = err
	}
	if denied != nil && !named {
		return nil, nil, denied
	}
	read, err := app.ReadConfig(file)
	return read, nil, err
}

func (e *examination) readAs(path string) config.Options { return e.reading[path] }

func (e *examination) withID(id int32) *node {
	return e.node(func(n *node) bool { return n.NodeID == id })
}

// owner returns the node of this machine that a file or directory belongs to; nil when there is none.
func (e *examination) owner(file string) *node {
	return e.node(func(n *node) bool {
		return file == n.File || n.log != nil && file == n.log.name || slices.ContainsFunc(n.Directories(), func(dir string) bool {
			return file == dir || strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/")
		})
	})
}

func (e *examination) node(is func(*node) bool) *node {
	if i := slices.IndexFunc(e.nodes, is); i >= 0 {
		return e.nodes[i]
	}
	return nil
}

// askNode asks a node whether it is ready. One that has just started gets some time.
func (c *cluster) askNode(app *cli.App, n *node) {
	n.self, _ = quorum.MemberOf(n.Node, "") // without meta.properties the node's ID must do
	if n.listeners, n.err = quorum.Listeners(n.Node); n.err != nil {
		return
	}
	for end := c.app.Now().Add(patience); ; time.Sleep(patience / 4) {
		if n.unready, n.err = asks.Check(app, n.listeners); n.err != nil {
			n.up = !remote.IsUnreachable(n.err)
			return
		}
		n.unready = slices.DeleteFunc(n.unready, func(check quorum.Check) bool { return check.State != quorum.NotReady })
		n.ready = len(n.listeners) > 0 && len(n.unready) == 0
		if n.up = n.ready || listens(app, n); n.ready || !n.up || c.app.Now().After(end) {
			return
		}
	}
}

// patience is how long a node that runs may take until it is ready, and replicas until they are in sync.
const patience = 2 * time.Second

func listens(app *cli.App, n *node) bool {
	return slices.ContainsFunc(n.listeners, func(l quorum.Listener) bool {
		conn, err := app.Connect(l.Options)
		if err != nil {
			return false
		}
		defer conn.Close() //nolint:errcheck // it was only asked
		_, err = conn.Versions(context.Background(), conn.Servers()[0])
		return !remote.IsUnreachable(err)
	})
}

// start reports what will happen to the nodes that are not ready if they start now.
func (c *cluster) start() {
	report := c.simulate(c.state, func(n *node) bool { return n.ready })
	if len(report.Nodes) > 0 {
		c.checked("log directories")
	}
	c.add(report.Findings...)
	for _, skipped := range report.NotChecked {
		c.skip(skipped.What, errors.New(skipped.Because))
	}
}

// simulate runs the checks of package forecast. state is nil if there is no active controller.
func (c *cluster) simulate(state *image.Image, isReady func(*node) bool) *forecast.Report {
	request := collect.Request{Kinds: forecast.Needs(forecast.Doctor), Time: c.app.Now(), Version: collect.Observe(c.release)}
	for _, n := range c.nodes {
		if n.NodeID < 0 {
			continue // no disk can be compared with a node that has no ID
		}
		request.Nodes = append(request.Nodes, collect.NodeRequest{
			Config:       collect.Observe(&collect.Config{Verdict: &config.Verdict{Node: n.Node}}),
			UsesJAASFile: c.app.UsesJAASFile(),
			Ready:        isReady(n),
		})
	}

	facts := collect.Collect(request)
	facts.Partial = state == nil && !facts.HasAllControllers()
	if state != nil {
		facts.LiveMetadata = collect.Observe(&collect.Metadata{Image: state})
	}
	return forecast.Run(facts, forecast.Doctor)
}

// refusedLogins returns the findings about brokers that other brokers do not accept.
func (c *cluster) refusedLogins(state *image.Image) []finding.Finding {
	findings := c.simulate(state, func(*node) bool { return true }).Findings
	return slices.DeleteFunc(findings, func(f finding.Finding) bool { return f.Rule != forecast.BrokerLoginRefused.Slug })
}

// examineNode reports a node that is not ready, with what its log says; and of a broker that is, whether it runs with what is in its file.
func (c *cluster) examineNode(n *node) {
	c.checked("running nodes")
	switch {
	case n.ready && n.IsBroker():
		c.runsWithFile(n)
		return
	case n.ready, len(n.listeners) == 0 && n.err == nil: // the latter is a file without roles
		return
	}
	reasons := text.Each(n.unready, func(check quorum.Check) string { return check.Role + " role: " + check.Reason })
	switch {
	case remote.RefusesLogin(n.err):
		f := notReady.At(n.Place("sasl.jaas.config", "listeners"), "%s rejects the credentials in its own configuration file", n.Title())
		f.Fix = fmt.Sprintf("Make the username and password in sasl.jaas.config match a user that the listener of %s accepts.", n.Title())
		c.add(f.WithEvidence(n.err.Error()))
	case n.err != nil:
		c.skip("whether "+n.Title()+" is ready", n.err)
	case !n.up && !n.runs:
		f := notReady.At(n.Place(), "%s is not running", n.Title())
		f.Why = "A stopped node cannot serve clients or other nodes."
		f.Fix = "Start " + n.Title() + "."
		c.add(f.WithEvidence(reasons...))
	default:
		f := notReady.At(n.Place(), "%s is not ready", n.Title())
		f.Fix = fmt.Sprintf("If %s has just started, wait. Otherwise, check its server log for errors, and restart the node if it hangs.", n.Title())
		if !n.runs {
			f.Fix += " If the node is not running, use 'ss -ltnp' to find the process that holds its port."
		}
		f.Fix += " Then check again: kraftctl ready -c " + text.ShellQuote(n.File)
		c.add(f.WithEvidence(reasons...))
	}
	if n.log == nil {
		c.skip("the server log of "+n.Title(), errors.New("the log file was not found; pass its path as an argument, for example /var/log/kafka/server.log"))
		return
	}
	c.explainLog(map[bool]*finding.Rule{true: nodeLog, false: nodeStopped}[n.runs], n.log, n.Title())
}

func (c *cluster) runsWithFile(n *node) {
	conn, err := c.app.Connect(n.listeners[0].Options)
	if err != nil {
		c.skip(n.Title(), err)
		return
	}
	defer conn.Close() //nolint:errcheck // it was only asked
	running, err := conn.BrokerConfigs(context.Background(), conn.Servers()[0], []int32{n.NodeID})
	if err != nil {
		c.skip("whether the running configuration of "+n.Title()+" matches its file", err)
		return
	}
	since, over := remote.Edited(n.Node, running)
	if len(since) > 0 {
		f := edited.At(n.Place(since[0].Key), "the configuration file of %s was changed after the node started", n.Title())
		f.Fix = fmt.Sprintf("Restart %s to apply the change, or revert the file.", n.Title())
		c.add(f.WithEvidence(text.Some(text.Strings(since))))
	}
	if len(over) > 0 {
		fix := "Copy the dynamic values into the configuration file, or delete the dynamic configs"
		if c.state != nil {
			own := func(name string) bool { return name == "" || name == strconv.Itoa(int(n.NodeID)) }
			fix += ": " + unset(c.state, own, text.Each(over, func(d remote.Difference) string { return d.Key })...)
		}
		f := overridden.At(n.Place(over[0].Key), "dynamic broker configs override the configuration file of %s", n.Title())
		f.Fix = fix
		c.add(f.WithEvidence(text.Some(text.Strings(over))))
	}
}
