package startup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/scaffold"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// initOptions holds the flags of "kraftctl init". Most flags set fields of the Request.
type initOptions struct {
	scaffold.Request
	kafkaVersion string
	kafkaHome    string
	dryRun       bool
}

// NewInit returns the "kraftctl init" command.
func NewInit(app *cli.App) *cobra.Command {
	var o initOptions
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Generate configuration files for a new cluster",
		Long: `Generate a configuration file for each node of a new cluster, and print the commands that format the
nodes. The files are written to DIR. For scripts, DIR/cluster.env sets CLUSTER_ID and, with --dynamic,
INITIAL_CONTROLLERS.

TLS is enabled by default. You must provide two files in --tls-dir on each node:
  node.pem  the node's private key and certificate, with the node's host name as the CN
  ca.pem    the CA certificate

Clients authenticate with a certificate. To use passwords instead, pass --sasl scram.

Host names come from --host-pattern, which can contain these placeholders:
  {role}  "controller", "broker", or "kafka" for a node that has both roles
  {n}     the node's number within its role, starting at 1
  {id}    the node's node.id

For a test cluster on this machine, pass --local. The nodes then run in combined mode (broker and
controller) without TLS, use free ports, and store all data under DIR. The printed commands also
start the nodes.

The generated files pass 'kraftctl validate --profile production'. That check normally warns about
the options --combined, --controllers 1 and --tls=false. If you choose one of them, the files
include a comment that suppresses the warning.

Existing files are never overwritten. If a file already exists, the command exits with code 3.`,
		Example: `  kraftctl init --local demo
  kraftctl init --controllers 3 --brokers 5 --sasl scram cluster/
  kraftctl init --dynamic --host-pattern '{role}{n}.kafka.example.com' --racks a,b,c cluster/
  kraftctl init --controllers 1 --brokers 1 --combined --tls=false --dry-run test/`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.checkFlags(cmd); err != nil {
				return err
			}
			o.Dir = args[0]
			return runInit(app, &o)
		},
	}
	o.register(cmd)
	return cmd
}

// register defines the flags on cmd.
func (o *initOptions) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	cli.RegisterKafkaVersion(cmd, &o.kafkaVersion)
	flags.IntVar(&o.Controllers, "controllers", 3, "number of controllers: 1, 3 or 5")
	flags.IntVar(&o.Brokers, "brokers", 3, "number of brokers; with --combined, this number includes the controllers")
	flags.BoolVar(&o.Combined, "combined", false, "run every controller as a broker too (for small clusters and tests)")
	flags.BoolVar(&o.Dynamic, "dynamic", false,
		"use a dynamic quorum, which lets you add and remove controllers (Kafka 3.9 or later)")
	flags.BoolVar(&o.TLS, "tls", true, "use TLS encryption and authentication on all listeners; disable only for tests")
	flags.StringVar(&o.SASL, "sasl", scaffold.NoSASL,
		"SASL `mechanism` for clients: none, scram (SHA-512), scram-sha-256 or scram-sha-512")
	flags.StringVar(&o.HostPattern, "host-pattern", "{role}-{n}",
		"host name `pattern`, with the placeholders {role}, {n} (1, 2, ... within each role) and {id} (node.id)")
	flags.StringVar(&o.LogDir, "log-dir", "/var/lib/kafka/data", "log `directory` for topic data on each broker")
	flags.StringVar(&o.MetadataDir, "metadata-dir", "/var/lib/kafka/metadata",
		"`directory` for the metadata log on each controller")
	flags.StringVar(&o.TLSDir, "tls-dir", "/etc/kafka/tls",
		"`directory` that contains node.pem and ca.pem on each node")
	flags.StringSliceVar(&o.Racks, "racks", nil, "rack or zone `names`, assigned to the brokers round-robin")
	flags.BoolVar(&o.Local, "local", false, "generate a test cluster for this machine, with combined nodes and no TLS")
	flags.StringVar(&o.kafkaHome, "kafka-home", "",
		"Kafka installation `directory` for --local (default: $KAFKA_HOME, then the PATH)")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print the files instead of writing them")
}

// checkFlags rejects flags that contradict each other.
func (o *initOptions) checkFlags(cmd *cobra.Command) error {
	if !o.Local {
		if o.kafkaHome != "" {
			return cli.UsageError(errors.New("--kafka-home requires --local"), "")
		}
		return nil
	}

	overriddenByLocal := []string{"tls", "sasl", "host-pattern", "log-dir", "metadata-dir", "tls-dir", "racks"}
	for _, name := range overriddenByLocal {
		if cmd.Flags().Changed(name) {
			return cli.UsageError(fmt.Errorf("--local cannot be used with --%s", name),
				"remove one of the flags; --local sets the hosts, ports, security and directories automatically")
		}
	}
	return nil
}

// runInit generates the configuration files, and writes them or, for --dry-run, prints them.
func runInit(app *cli.App, o *initOptions) error {
	if err := o.completeRequest(app); err != nil {
		return err
	}
	nodeFiles, err := scaffold.Plan(o.Request)
	if err != nil {
		return cli.UsageError(err, "")
	}
	files := slices.Concat(nodeFiles, []scaffold.File{scaffold.Identity(o.Request, nodeFiles)})

	if o.dryRun {
		return printFiles(app, o.Dir, files)
	}
	if err := writeFiles(o.Dir, files); err != nil {
		return err
	}

	var message strings.Builder
	for _, file := range files {
		message.WriteString(text.Escapef("wrote %s\n", fsx.Join(o.Dir, file.Name)))
	}
	message.WriteString(scaffold.Next(o.Request, nodeFiles))
	return cli.Text(message.String())(app.Out)
}

// printFiles prints the content of each file below the path that it would have in dir.
func printFiles(app *cli.App, dir string, files []scaffold.File) error {
	var listing strings.Builder
	for _, file := range files {
		fmt.Fprintf(&listing, "-- %s --\n%s", text.Escape(fsx.Join(dir, file.Name)), file.Text)
	}
	return cli.Text(listing.String())(app.Out)
}

// writeFiles creates files in dir. It fails if any of them exists.
func writeFiles(dir string, files []scaffold.File) error {
	work := stage.Work{Dir: dir}
	for _, file := range files {
		work.Files = append(work.Files, stage.Bytes(file.Name, 0o644, []byte(file.Text)))
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	return stage.Make(ctx, fsx.OS{}, work)
}

// completeRequest fills in the fields of the request that do not come directly from flags:
// the settings of --local, the Kafka release and the random IDs.
func (o *initOptions) completeRequest(app *cli.App) error {
	if o.SASL == "scram" { // shorthand for the default SCRAM mechanism
		o.SASL = scaffold.Scram512
	}
	if o.Local {
		if err := o.configureLocalCluster(app); err != nil {
			return err
		}
	}

	// With --local, o.Start is Kafka's start script, whose installation shows the release.
	var startScripts []string
	if o.Start != "" {
		startScripts = []string{o.Start}
	}
	var err error
	o.Release, err = app.KafkaRelease(kafkaversion.Sources{Flag: o.kafkaVersion, Paths: startScripts, IsLocal: true})
	if err != nil {
		return err
	}

	o.ClusterID, err = clusterid.New(app.Rand)
	if err != nil {
		return err
	}
	for range o.Controllers {
		id, err := clusterid.NewDirectory(app.Rand)
		if err != nil {
			return err
		}
		o.DirectoryIDs = append(o.DirectoryIDs, id)
	}
	return nil
}
