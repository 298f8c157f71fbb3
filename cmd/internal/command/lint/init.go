package lint

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/validate/scaffold"
)

type initOptions struct {
	kafkaVersion string
	scaffold.Request
	dryRun, local bool
	kafkaHome     string
}

// NewInit builds the command init.
func NewInit(app *cli.App) *cobra.Command {
	var o initOptions
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Generate configuration files for a new cluster",
		Long: `Generate a configuration file for each node of a new cluster, and print the commands that format the
nodes. The files are written to DIR.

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
			for _, name := range []string{"tls", "sasl", "host-pattern", "log-dir", "metadata-dir", "tls-dir", "racks"} {
				if o.local && cmd.Flags().Changed(name) {
					return cli.UsageError(fmt.Errorf("--local cannot be used with --%s", name), "remove "+
						"one of the flags; --local sets the hosts, ports, security and directories automatically")
				}
			}
			o.Dir = args[0]
			return initCluster(app, &o)
		},
	}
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
	flags.BoolVar(&o.local, "local", false, "generate a test cluster for this machine, with combined nodes and no TLS")
	flags.StringVar(&o.kafkaHome, "kafka-home", "",
		"Kafka installation `directory` for --local (default: $KAFKA_HOME, then the PATH)")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print the files instead of writing them")
	return cmd
}

func initCluster(app *cli.App, o *initOptions) error {
	if err := o.prepare(app); err != nil {
		return err
	}
	files, err := scaffold.Plan(o.Request)
	if err != nil {
		return cli.UsageError(err, "")
	}
	var shown, wrote strings.Builder
	work := stage.Work{Dir: o.Dir}
	for _, f := range files {
		fmt.Fprintf(&shown, "-- %s --\n%s", fsx.Join(o.Dir, f.Name), f.Text)
		fmt.Fprintf(&wrote, "wrote %s\n", fsx.Join(o.Dir, f.Name))
		work.Files = append(work.Files, stage.Bytes(f.Name, 0o644, []byte(f.Text)))
	}
	if o.dryRun {
		return cli.Text(shown.String())(app.Out)
	}
	ctx, stop := cli.Interruptible()
	defer stop()
	if err := stage.Make(ctx, fsx.OS{}, work); err != nil {
		return err
	}
	return cli.Text(wrote.String() + scaffold.Next(o.Request, files))(app.Out)
}

// prepare finds out what the files need to know, and the commands after them.
func (o *initOptions) prepare(app *cli.App) (err error) {
	if o.SASL == "scram" {
		o.SASL = scaffold.Scram512
	}
	if o.local {
		if err := o.onThisMachine(app); err != nil {
			return err
		}
	} else if o.kafkaHome != "" {
		return cli.UsageError(errors.New("--kafka-home requires --local"), "")
	}
	var programs []string
	if o.Start != "" {
		programs = []string{o.Start}
	}
	if o.Release, err = app.KafkaRelease(o.kafkaVersion, programs...); err != nil {
		return err
	}
	o.ClusterID, err = clusterid.New(app.Rand)
	for err == nil && len(o.DirectoryIDs) < o.Controllers {
		var id clusterid.ID
		id, err = clusterid.NewDirectory(app.Rand)
		o.DirectoryIDs = append(o.DirectoryIDs, id)
	}
	return err
}

// onThisMachine chooses directories and ports, and finds the programs.
func (o *initOptions) onThisMachine(app *cli.App) error {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return err
	}
	o.Combined, o.TLS, o.Program = true, false, "kraftctl"
	o.LogDir = filepath.ToSlash(dir) + "/{role}-{n}/data"
	o.MetadataDir = o.LogDir
	if o.Local, err = freePorts(scaffold.PortsPerNode * (o.Controllers + o.Brokers)); err != nil {
		return err
	}
	if o.Start, err = startScript(app, o.kafkaHome); err != nil {
		return err
	}
	if _, err = exec.LookPath(o.Program); err != nil {
		o.Program, err = os.Executable()
	}
	return err
}

// freePorts are ports of this machine that nobody listens on, from that of Kafka on.
func freePorts(count int) ([]int, error) {
	ports := make([]int, 0, max(0, count))
	for port := 9092; len(ports) < count; port++ {
		if port > 65535 {
			return nil, fmt.Errorf("cannot find %d free ports at or above 9092", count)
		}
		if l, err := net.Listen("tcp", fmt.Sprintf("localhost:%d", port)); err == nil && l.Close() == nil {
			ports = append(ports, port)
		}
	}
	return ports, nil
}

// startScript returns the program of a Kafka that starts a node; empty when there is no Kafka here, which is an error for a home that was named.
func startScript(app *cli.App, home string) (string, error) {
	names := whichkafka.StartScripts
	named := home != ""
	if !named {
		home, _ = app.LookupEnv(whichkafka.Home)
	}
	for _, name := range names {
		if file, err := filepath.Abs(filepath.Join(home, "bin", name)); home != "" && err == nil {
			if _, err := os.Stat(file); err == nil {
				return file, nil
			}
		}
	}
	if named {
		return "", cli.UsageError(fmt.Errorf("invalid --kafka-home %s: bin/%s not "+
			"found", home, names[0]), "pass the directory where you extracted the Kafka archive")
	}
	searchPath, _ := app.LookupEnv("PATH")
	return whichkafka.StartScriptOnPath(searchPath), nil
}
