// This file finds the container that runs "kraftctl ensure" before Kafka starts, and the
// place where that container looks for a recovery plan.

package kube

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// ensureCommand matches "ensure" as the first argument of the kraftctl image, or
// "kraftctl ensure" anywhere in a script.
var ensureCommand = text.LazyRegexp(`^ensure\b|kraftctl ensure\b`)

// ensureContainer returns the container that runs "kraftctl ensure" before Kafka, or nil.
func (m *Member) ensureContainer() *container {
	for _, c := range slices.Concat(m.pod.Spec.InitContainers, []container{*m.kafka}) {
		if c.runsEnsure() {
			return &c
		}
	}
	return nil
}

// runsEnsure reports whether the container's command line runs "kraftctl ensure".
func (c *container) runsEnsure() bool {
	return ensureCommand().MatchString(strings.Join(slices.Concat(c.Command, c.Args), " "))
}

// PlanLocation is the metadata log directory next to which "kraftctl ensure" looks for a
// recovery plan.
type PlanLocation struct {
	// LogDirectory is the path in the container that runs ensure.
	LogDirectory string

	parent volumePath // the directory that contains LogDirectory
}

// ErrNoEnsure means that no container of a pod would carry out a recovery plan.
var ErrNoEnsure = errors.New("the pod does not run 'kraftctl ensure' before it starts Kafka")

// LocatePlan returns where a recovery plan has to be stored for the node. metadataLogDir is
// the path that Kafka's container uses.
func (m *Member) LocatePlan(metadataLogDir string) (PlanLocation, error) {
	ensure := m.ensureContainer()
	if ensure == nil {
		return PlanLocation{}, ErrNoEnsure
	}

	location, isOnVolume := m.locate(m.kafka, metadataLogDir)
	logDir, isVisible := m.pathIn(ensure, location, writeAccess)
	if !isOnVolume || !isVisible {
		return PlanLocation{}, fmt.Errorf("log directory %s is not on a volume that container %s can write to",
			metadataLogDir, ensure.Name)
	}

	parent, isOnVolume := m.locate(ensure, path.Dir(logDir))
	if !isOnVolume || parent.volume != location.volume {
		return PlanLocation{}, fmt.Errorf("the parent of log directory %s is not on the same volume in container %s "+
			"(the recovery plan must be stored in that parent directory)", logDir, ensure.Name)
	}
	return PlanLocation{LogDirectory: logDir, parent: parent}, nil
}

// logDirectoryIn returns the path under which container c sees the plan's log directory.
// It returns errUnsuitable if c cannot write to the parent of that directory.
func (m *Member) logDirectoryIn(c *container, plan PlanLocation) (string, error) {
	parent, isWritable := m.pathIn(c, plan.parent, writeAccess)
	if !isWritable {
		return "", errUnsuitable
	}
	return path.Join(parent, path.Base(plan.LogDirectory)), nil
}
