// Package doctor implements the doctor command. It uses package collect to read the
// configurations, disks and running clusters that the arguments refer to, and package
// forecast to turn the results into a diagnosis.
package doctor

import (
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// options holds the flags of the doctor command.
type options struct {
	configs      []string
	kafkaVersion string
	overrides    cli.Overrides
}

// NewDoctor returns the doctor command.
func NewDoctor(app *cli.App) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "doctor [FILE | PATH | kafka://HOST:PORT | k8s://NAMESPACE/NAME]...",
		Short: "Find out why a node or cluster is not working",
		Long: `Find out why a node or cluster is not working. The command lists the problems that it finds,
starting with the root cause, and shows the evidence and a suggested fix for each. It does not
change anything.

Pass any combination of these arguments. The more you pass, the more doctor can cross-check.
  FILE               the server.properties of a node on this machine. doctor also checks that
                     node's log directories, certificates, server log, process and cluster.
  PATH               a directory of configuration files, a log directory, an archive of a log
                     directory, or a server log such as server.log
  ssh://HOST/PATH    the disks of a node on another host (see 'kraftctl help ssh'); you can also
                     pass an archive from 'kraftctl collect'
  kafka://HOST:PORT  a running cluster
  k8s://NAMESPACE/NAME
                     a StatefulSet, pod or Strimzi cluster. doctor checks the pods' specification,
                     state, logs and volumes, and queries the controllers that are running (see
                     'kraftctl help kubernetes').

Without arguments, doctor looks for a running Kafka process on this machine. If there is none, it
looks for a configuration file in the standard locations.

If Kafka is started with --override and is not running, pass the same settings with --set.

doctor checks for:
  - configuration errors, and configuration files that were edited after the broker started
  - dynamic configs that a broker has discarded, and deleted ones that are still in effect
  - problems that would prevent a node from starting
  - replicas on disk that do not match the cluster metadata
  - nodes that are not ready, and problems with the controller quorum or partition availability
  - brokers with a disk that is nearly full or offline, hanging or old transactions, and
    reassignments that make no progress
  - expired certificates that a listener still serves, and clock skew on the active controller
  - dynamic configurations, quotas and ACLs with which clients or brokers cannot work
  - limits of running brokers that reject clients with default settings
  - cordoned log directories that leave too few brokers for new topics
  - known error messages in server logs

doctor also lists the changes of the last day from the metadata log, such as ACLs, configurations
and quotas, with the commands that revert them. A change that directly precedes a symptom is
reported as a possible cause. If there is no error, so is the newest change of the last hour
that can make clients fail; that finding does not affect the exit code.

Exit codes:
  0  no problems were found
  1  problems were found
  2  invalid arguments, or no node or controller could be queried`,
		Example: `  kraftctl doctor
  kraftctl doctor /etc/kafka/server.properties
  kraftctl doctor configs/ kafka://broker1:9092
  kraftctl doctor k8s://prod/kafka
  kraftctl doctor server.properties /var/log/kafka/server.log`,
		RunE: func(_ *cobra.Command, args []string) error {
			return o.run(app, args)
		},
	}
	cmd.Flags().StringArrayVarP(&o.configs, "config", "c", nil,
		"server.properties `file` of a node on this machine, same as the FILE argument (repeatable)")
	o.overrides.Register(cmd)
	cli.RegisterKafkaVersion(cmd, &o.kafkaVersion)
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterRoleConfigs(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
	return cmd
}

// run examines everything that args refer to, and prints the diagnosis.
func (o *options) run(app *cli.App, args []string) error {
	workloads, expandedArgs, err := readWorkloads(app, args)
	if err != nil {
		return err
	}
	collected, otherArgs, err := openCollected(app, expandedArgs)
	if err != nil {
		return err
	}
	workloads.noteEmptyVolumes(app)
	collected.unusable = append(collected.unusable, workloads.unusable...)

	request, err := o.newRequest(app, otherArgs, collected, workloads.manifests)
	if err != nil {
		return err
	}

	workloads.addRunningClusters(app, request.Targets)
	request.ForwardedBrokers = forwardToBrokers(app, request.Targets.Addresses)

	// The collections and pods are examined together, as the nodes of one cluster.
	var collectedClusters []*collect.Cluster
	if len(collected.targets) > 0 || len(workloads.pods) > 0 {
		detected, err := app.DetectKafkaVersion(whichkafka.Sources{Flag: o.kafkaVersion})
		if err != nil {
			return err
		}
		cluster := cli.CombineCollections(collected.targets, detected, request.Overrides)
		cluster.Pods = workloads.pods
		collectedClusters = append(collectedClusters, cluster)
	}

	// Most allocations are cluster metadata that stays in use, so frequent garbage
	// collection would free little.
	restoreGC := app.CollectLessOften()
	defer restoreGC()

	return reportDiagnosis(app, diagnose(app, request, collectedClusters))
}

// diagnose reads the targets of request, and checks them together with collectedClusters.
func diagnose(app *cli.App, request collect.SurveyRequest, collectedClusters []*collect.Cluster) *forecast.Diagnosis {
	app.StartDeadline()
	survey := collect.NewSurvey(request)
	preferLiveMetadata(app, survey.Clusters)

	diagnosis := forecast.Diagnose(slices.Concat(survey.Clusters, collectedClusters))
	if !diagnosis.NeedsSecondLook {
		return diagnosis
	}

	// Some findings may be changes in progress, which only a second query can rule out.
	survey.LookAgain()
	return forecast.Diagnose(slices.Concat(survey.Clusters, collectedClusters))
}

// reportDiagnosis prints the diagnosis, and returns an error that carries the exit code.
func reportDiagnosis(app *cli.App, diagnosis *forecast.Diagnosis) error {
	if len(diagnosis.Checked) == 0 && len(diagnosis.Findings) == 0 {
		return nothingCheckedError(diagnosis)
	}
	if err := app.Print(diagnosis, func(io.Writer) error { return printDiagnosis(app, diagnosis) }); err != nil {
		return err
	}

	switch {
	case diagnosis.Problems() > 0:
		return &cli.ExitError{Code: cli.ExitFindings}
	case diagnosis.Unqueried:
		return &cli.ExitError{
			Code: cli.ExitUsage,
			Err:  errors.New("cannot tell whether the cluster works, because no node or controller could be queried"),
			Hint: `resolve the reasons under "not checked", then run the command again`,
		}
	default:
		return nil
	}
}

// newRequest classifies the local arguments and reads their configuration files.
func (o *options) newRequest(
	app *cli.App, args []string, collected *collectedNodes, manifests []manifest.File,
) (collect.SurveyRequest, error) {
	request := newBaseRequest(app)

	var err error
	request.Overrides, err = o.overrides.Properties()
	if err != nil {
		return request, err
	}

	targets, err := collect.FindTargets(collect.TargetRequest{
		Args:           args,
		Configs:        o.configs,
		Archives:       collected.withLogs,
		Manifests:      manifests,
		HasOtherInputs: !collected.isEmpty(),
		Stdin:          app.In,
		LookupEnv:      app.LookupEnv,
		IsTextFile:     cli.IsConfig,
	})
	if err != nil {
		return request, cli.UsageError(err, "")
	}
	targets.Unusable = append(targets.Unusable, collected.unusable...)
	request.Targets = targets

	request.LintSettings, err = cli.LoadSettings("")
	if err != nil {
		return request, err
	}
	detected, err := app.DetectKafkaVersion(
		whichkafka.Sources{Flag: o.kafkaVersion, Paths: targets.InstallationPaths()},
	)
	if err != nil {
		return request, err
	}

	err = addConfigs(app, &request, detected)
	return request, err
}

// newBaseRequest returns a request that has no targets yet, and that uses app for all
// access to disks and clusters.
func newBaseRequest(app *cli.App) collect.SurveyRequest {
	return collect.SurveyRequest{
		Kinds:        forecast.Needs(forecast.Doctor),
		UsesJAASFile: app.UsesJAASFile(),
		Now:          app.Now,
		Connector:    app,
		HalfTime:     func() collect.Connector { return app.WithHalfDeadline() },
		OptionsOf:    app.ClusterOptions,
		OriginOf:     app.OriginOf,
		OpenLogs: func(paths []string) ([]*metalog.Log, error) {
			_, logs, err := cli.OpenLogs(app, paths, cli.AllLogDirs)
			return logs, err
		},
		ReadClusterLog: func(controllers remote.Options, read func(*metalog.Log) error) error {
			scoped, end := app.Scope()
			defer end()
			log, err := cli.OpenCluster(scoped, controllers)
			if err != nil {
				return err
			}
			return read(log)
		},
	}
}

// addConfigs reads the configuration files among request.Targets, and sets request.Configs
// and request.Version. An unreadable file is an error only if the user passed it. If doctor
// discovered the file, it is recorded as unusable instead.
func addConfigs(app *cli.App, request *collect.SurveyRequest, detected whichkafka.Result) error {
	targets := request.Targets
	var files []*cli.Configuration
	for _, name := range targets.Configs {
		file, process, err := readConfig(app, targets, name)
		if err != nil {
			if !targets.Discovered {
				return err
			}
			reason := collect.ReasonOf(collect.LocalError, err)
			targets.Unusable = append(targets.Unusable, collect.UnusableInput{Name: name, Reason: reason})
			continue
		}

		files = append(files, file)
		request.Configs = append(request.Configs, collect.ConfigFile{
			Text:    file.Text,
			Options: file.Options(detected.Release),
			Process: process,
		})
	}
	request.Version = cli.VersionFact(detected, files, request.Overrides)
	return nil
}

// readConfig reads a configuration with the permissions of the process that uses it, or
// else of the file's owner. The returned process is nil in the second case.
func readConfig(app *cli.App, targets *collect.Targets, name string) (*cli.Configuration, *collect.Process, error) {
	processes, err := targets.ProcessesOf(name)
	if err != nil {
		return nil, nil, cli.UnreadableConfig(err)
	}

	var readErr error
	for _, process := range processes {
		// Even if root runs the node, another user may control the content of the file,
		// so the permissions of the file's owner apply.
		if process.User.UID == 0 {
			file, err := app.ReadConfig(name)
			return file, process, err
		}

		user, err := fsx.As(process.User.WithReason("runs the Kafka process"))
		if err != nil {
			return nil, nil, err
		}
		file, err := cli.ReadConfigAs(user, process, name)
		if err == nil {
			return file, process, nil
		}
		readErr = err
	}

	// A process that cannot read the file is not a real node. It must not be able to make
	// kraftctl read the file on its behalf.
	if readErr != nil && targets.Discovered {
		return nil, nil, readErr
	}
	file, err := app.ReadConfig(name)
	return file, nil, err
}

// nothingCheckedError returns the error for a run in which every check was skipped.
func nothingCheckedError(diagnosis *forecast.Diagnosis) error {
	err := &cli.ExitError{
		Code: cli.ExitUsage,
		Err:  errors.New("none of the checks could run"),
		Hint: collect.TargetsHint,
	}
	for _, skipped := range diagnosis.NotChecked {
		err.Details = append(err.Details, skipped.What+": "+skipped.Because)
	}
	return err
}
