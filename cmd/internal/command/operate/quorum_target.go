package operate

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// target is the subject of a command. Its File is either a node's configuration file or the
// address of a running cluster.
type target struct {
	cli.ConfigOptions

	// cluster is set by read, and stays nil for a configuration file.
	cluster *source.Cluster

	// usesStoredNodeID makes the node ID in meta.properties overrule the configuration file.
	usesStoredNodeID bool

	// isUsable reports whether a configuration has what the command needs, even if Kafka would
	// reject it. If isUsable is nil, the configuration must be valid.
	isUsable func(*config.Node) bool
}

// register adds the flags that select the target and configure the connection. outputs
// are additional formats for --output.
func (t *target) register(app *cli.App, cmd *cobra.Command, outputs ...string) {
	t.Register(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterRoleConfigs(cmd.Flags())
	app.RegisterKubernetes(cmd.Flags())
	app.RegisterOutput(cmd, outputs...)
}

// read returns the node's configuration if the target is a file. For an address, it returns
// a nil node and the options for connecting to that address. For a k8s:// address, the
// first call opens the port-forwards.
func (t *target) read(app *cli.App) (*config.Node, kafka.Options, error) {
	var err error
	if t.cluster, err = app.Opener.OpenCluster(t.File); err != nil {
		return nil, kafka.Options{}, err
	}
	if t.cluster != nil {
		return nil, t.cluster.Options, nil
	}

	node, err := t.readConfig(app)
	return node, kafka.Options{}, source.ExplainConfigError(err, t.File, "a configuration file or a running cluster",
		"pass the server.properties of a node on this machine, or kafka://HOST:PORT")
}

// readConfig reads a target that is not an address.
func (t *target) readConfig(app *cli.App) (*config.Node, error) {
	detected, err := t.Version(app)
	if err != nil {
		return nil, err
	}
	version := detected.Release
	if t.usesStoredNodeID {
		if err := t.UseStoredNodeID(app, version); err != nil {
			return nil, err
		}
	}

	// The version matters here only if it rejects the file.
	if file, overrides, err := t.Read(app); err == nil && file.Check(version, overrides...).Refusal != nil {
		app.NoteAssumedVersion(detected)
	}
	if t.isUsable != nil {
		return t.RunningNode(app, version, t.isUsable)
	}
	return t.Node(app, version)
}

// quorumOptions returns the options for the address, or for the controllers in the configuration
// file. The node is nil for an address.
func (t *target) quorumOptions(app *cli.App) (*config.Node, kafka.Options, error) {
	node, options, err := t.read(app)
	if err == nil && node != nil {
		options = quorum.ControllerOptions(node)
	}
	return node, options, err
}

// connect returns a client for [target.quorumOptions].
func (t *target) connect(app *cli.App) (*kafka.Cluster, *config.Node, error) {
	node, options, err := t.quorumOptions(app)
	if err != nil {
		return nil, nil, err
	}

	cluster, err := app.Opener.Kafka.Connect(options)
	return cluster, node, err
}

// localMember returns the identity and endpoints with which a node on this machine takes part
// in the quorum.
func localMember(node *config.Node) (quorum.Member, error) {
	host, err := os.Hostname()
	if err != nil {
		return quorum.Member{}, err
	}
	return quorum.MemberOf(node, host)
}
