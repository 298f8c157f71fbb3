package inspect

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
	"github.com/kraftctl/kraftctl/source/nodeconfig"
)

// This file reads the log directories that inspect disks examines.

// readDisks reads the brokers' disks, which are named by either o.configs or o.dirs.
func (o *disksOptions) readDisks(app *cli.App) (*collect.Cluster, error) {
	switch {
	case len(o.dirs) == 0 && len(o.configs) == 0:
		return nil, cli.UsageError(errors.New("missing configuration file or log directory"),
			"pass a broker's configuration file with -c, or its log directories as arguments")
	case len(o.dirs) > 0 && len(o.configs) > 0:
		return nil, cli.UsageError(errors.New("cannot inspect both configuration files and log directories"),
			"pass only one of the two; to change a file's log directories, pass --set log.dirs=DIR")
	}

	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: o.kafkaVersion, Paths: o.configs})
	if err != nil {
		return nil, err
	}
	overrides, err := o.overrides.Properties()
	if err != nil {
		return nil, err
	}
	if len(o.dirs) > 0 {
		return collectDirectories(app, o.dirs, detected, overrides)
	}
	return collectConfigured(app, o.configs, detected, overrides)
}

// collectConfigured reads the log directories that are named in the configuration files.
func collectConfigured(
	app *cli.App, configs []string, detected kafkaversion.Result, overrides []config.Property,
) (*collect.Cluster, error) {
	files, err := app.ReadNodeConfigs(configs)
	if err != nil {
		return nil, err
	}
	request := collect.Request{
		Kinds:   check.Needs(check.Disks),
		Version: cli.VersionFact(detected, files, overrides),
	}

	hasBroker := false
	for _, file := range files {
		parsed := file.Parse(request.Version.Value, overrides)
		if err := checkLocationsResolved(parsed); err != nil {
			return nil, err
		}
		hasBroker = hasBroker || parsed.Node.IsBroker()
		request.Nodes = append(request.Nodes, collect.NodeRequest{Config: collect.Observe(parsed)})
	}
	if !hasBroker {
		return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include broker", configs[0]),
			"only brokers have replicas; pass a broker's configuration file")
	}
	return collect.Collect(request), nil
}

// checkLocationsResolved returns an error if the log directories in a configuration depend on
// a config provider reference that could not be resolved.
func checkLocationsResolved(parsed *collect.Config) error {
	for _, reference := range parsed.Unresolved {
		if slices.Contains(nodeconfig.LocationKeys, reference.Key) {
			options := cli.ConfigOptions{File: parsed.Node.File}
			return nodeconfig.UnresolvedError(options.File, reference)
		}
	}
	return nil
}

// collectDirectories reads brokers whose configuration files are not available. The paths are
// either all local log directories, or all collections; see [openCollections].
func collectDirectories(
	app *cli.App, paths []string, detected kafkaversion.Result, overrides []config.Property,
) (*collect.Cluster, error) {
	for _, override := range overrides {
		if override.Key == "process.roles" || slices.Contains(nodeconfig.LocationKeys, override.Key) {
			return nil, cli.UsageError(fmt.Errorf("--set %s requires a configuration file", override.Key),
				"pass the broker's configuration file with -c instead of its log directories")
		}
	}

	collections, err := openCollections(app, paths)
	if err != nil {
		return nil, err
	}
	if len(collections) > 0 {
		return cli.CombineCollections(collections, detected, overrides), nil
	}

	dirs, err := readLocalDirectories(paths)
	if err != nil {
		return nil, err
	}
	return collect.FromDirectories(dirs, cli.VersionFact(detected, nil, nil), overrides), nil
}

// readLocalDirectories reads the replicas in log directories on this machine.
func readLocalDirectories(paths []string) ([]*collect.Directory, error) {
	var dirs []*collect.Directory
	for _, path := range paths {
		// Skip a directory that is passed twice, or its replicas would look like duplicates.
		isSame := func(dir *collect.Directory) bool { return fsx.Same(fsx.OS{}, dir.Path, path) }
		if slices.ContainsFunc(dirs, isSame) {
			continue
		}

		const withReplicas = true
		dir := collect.ReadDirectory(fsx.OS{}, filepath.ToSlash(path), withReplicas)
		if err := disks.CheckComparable(dir); err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)
	}
	return dirs, nil
}

// openCollections opens paths that are archives of "kraftctl collect" or are on other machines.
// It returns nil if all paths are directories on this machine.
func openCollections(app *cli.App, paths []string) ([]*cli.Target, error) {
	if err := app.FetchHosts(paths); err != nil {
		return nil, err
	}

	var collections []*cli.Target
	var failures []error
	hasBroker := false
	for _, path := range paths {
		target, err := cli.OpenCollection(app, path)
		if err != nil {
			failures = append(failures, err)
			continue
		}
		if target != nil {
			collections = append(collections, target)
			hasBroker = hasBroker || len(target.Collection.Node.BrokerDirectories()) > 0
		}
	}

	switch {
	case len(failures) > 0:
		return nil, cli.JoinErrors(failures)
	case len(collections) == 0:
		return nil, nil
	case len(collections) < len(paths):
		return nil, cli.UsageError(errors.New("cannot inspect both local log directories and collected nodes"),
			"run 'kraftctl collect' on the local directories too, or pass a controller's directory with --metadata")
	case !hasBroker:
		return nil, cli.UsageError(errors.New("none of the collected nodes is a broker"),
			"only brokers have replicas; pass the archive or the ssh:// address of a broker")
	}
	return collections, nil
}
