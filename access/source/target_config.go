package source

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file lets a node's configuration file stand for its log directories.

// openConfiguredNode opens the log directories in a node's configuration file. The target's
// source is the directory of the metadata log, which is rewound to point unless that is empty.
func (o *Opener) openConfiguredNode(file, point string) (Target, error) {
	node, err := o.ReadLocations(file)
	if err != nil {
		return Target{}, err
	}

	target, err := o.openConfiguredDirectory(node, node.MetadataLogDir, point)
	if err != nil {
		return Target{}, err
	}
	for _, dir := range node.Directories() {
		if dir == node.MetadataLogDir {
			continue
		}

		// A failed data disk must not keep the user from reading the metadata log.
		other, err := o.openConfiguredDirectory(node, dir, "")
		if err != nil {
			o.env.Console.WarnAbout(err, "The output does not include this directory.")
			continue
		}
		target.Logs = append(target.Logs, other.Logs...)
	}
	return target, nil
}

// ReadLocations reads a configuration file for the sake of its log directories. Those do not
// depend on the Kafka version, or on whether Kafka accepts the other settings.
func (r *configReader) ReadLocations(name string) (*config.Node, error) {
	file, err := r.readNodeConfig(name)
	if err != nil {
		return nil, err
	}

	parsed := file.Check(release.Newest())
	if err := nodeconfig.RejectJoinedPaths(parsed); err != nil {
		return nil, err
	}
	for _, reference := range parsed.Unresolved {
		if slices.Contains(nodeconfig.LocationKeys, reference.Key) {
			return nil, fault.AsUsage(errors.New(nodeconfig.DescribeUnresolved(name, reference)),
				nodeconfig.UnresolvedHint(reference)+", or pass the log directory instead of the configuration file")
		}
	}
	return parsed.Node, nil
}

// openConfiguredDirectory opens one log directory of node. The configuration's owner chooses
// the path, so the directory is read with that user's permissions.
func (o *Opener) openConfiguredDirectory(node *config.Node, dir, point string) (Target, error) {
	if err := CheckConfiguredDirectory(node, dir); err != nil {
		return Target{}, err
	}

	src := inputfs.FromFS(o.env.Console.TrackReads(fsx.Dir(node.Disk, dir)), dir, io.NopCloser(nil))
	return o.findLogs(src, point)
}

// CheckConfiguredDirectory returns a usage error unless the user of node can list dir, which is
// one of the node's log directories.
func CheckConfiguredDirectory(node *config.Node, dir string) error {
	if _, err := node.Disk.ReadDir(dir); err != nil {
		return fault.AsUsage(fmt.Errorf("cannot read a log directory of %s: %w", node.File, err),
			"run the command on the node's machine, or pass a copy of the log directory")
	}
	return nil
}
