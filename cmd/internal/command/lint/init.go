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
		Short: "Write the configurations of a new cluster",
		Long: `Write one configuration file into DIR for each node of a new cluster. The files pass validate --profile production. If you ask for
something that this profile warns about (--combined, --controllers 1, --tls=false), a comment in the file explains it.

With TLS, the default, each node needs node.pem (its key and certificate, with the host name as CN) and ca.pem in --tls-dir.
With --sasl scram, clients log in with a password instead of a certificate.

--local makes a cluster to try things with: combined nodes without TLS on this machine, with free ports and all data below DIR. The commands
it prints format and start the nodes.

Existing files are never overwritten (exit code 3).`,
		Example: `  kraftctl init --local demo
  kraftctl init --controllers 3 --brokers 5 --sasl scram cluster/
  kraftctl init --dynamic --host-pattern '{role}{n}.kafka.example.com' --racks a,b,c cluster/
  kraftctl init --controllers 1 --brokers 1 --combined --tls=false --dry-run test/`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range []string{"tls", "sasl", "host-pattern", "log-dir", "metadata-dir", "tls-dir", "racks"} {
				if o.local && cmd.Flags().Changed(name) {
					return cli.UsageError(fmt.Errorf("--local and --%s do not go together", name), "--local chooses hosts, ports and directories itself")
				}
			}
			o.Dir = args[0]
			return initCluster(app, &o)
		},
	}
	flags := cmd.Flags()
	cli.RegisterKafkaVersion(cmd, &o.kafkaVersion)
	flags.IntVar(&o.Controllers, "controllers", 3, "number of controllers: 1, 3 or 5")
	flags.IntVar(&o.Brokers, "brokers", 3, "number of brokers, combined nodes included")
	flags.BoolVar(&o.Combined, "combined", false, "every controller is also a broker, for small clusters and tests")
	flags.BoolVar(&o.Dynamic, "dynamic", false, "a quorum whose controllers can be exchanged (Kafka 3.9 and newer)")
	flags.BoolVar(&o.TLS, "tls", true, "encrypt and authenticate all listeners; false is for tests")
	flags.StringVar(&o.SASL, "sasl", scaffold.NoSASL, "how clients log in: none, scram (SHA-512), scram-sha-256 or scram-sha-512")
	flags.StringVar(&o.HostPattern, "host-pattern", "{role}-{n}", "host `name` of a node; {role} is controller, broker or kafka, {n} counts them, {id} is node.id")
	flags.StringVar(&o.LogDir, "log-dir", "/var/lib/kafka/data", "`directory` of the data on a node")
	flags.StringVar(&o.MetadataDir, "metadata-dir", "/var/lib/kafka/metadata", "`directory` of the metadata log on a controller")
	flags.StringVar(&o.TLSDir, "tls-dir", "/etc/kafka/tls", "`directory` with node.pem and ca.pem on a node")
	flags.StringSliceVar(&o.Racks, "racks", nil, "`names` of racks or zones, given to the brokers in turn")
	flags.BoolVar(&o.local, "local", false, "all nodes on this machine, combined and without TLS, to try things with")
	flags.StringVar(&o.kafkaHome, "kafka-home", "", "with --local, the `directory` of the Kafka to start (default: $KAFKA_HOME, else the one on the PATH)")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print the files instead of writing them")
	return cmd
}

func initCluster(app *cli.App, o *initOptions) error {
	if err := o.prepare(app); err != nil {
		return err
	}
	files, err := scaffold.Plan(o.Request)
	if err != nil {
		return cli.UsageError(err, "run 'kraftctl init --help' for the flags")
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
		return cli.UsageError(errors.New("--kafka-home is for --local"), "")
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
			return nil, fmt.Errorf("there are no %d free ports from 9092 on", count)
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
		return "", cli.UsageError(fmt.Errorf("--kafka-home %s: there is no bin/%s", home, names[0]), "name the directory that a Kafka archive was unpacked to")
	}
	searchPath, _ := app.LookupEnv("PATH")
	return whichkafka.StartScriptOnPath(searchPath), nil
}
