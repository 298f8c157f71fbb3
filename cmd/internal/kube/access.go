package kube

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file decides where the agent can run, and what it is asked to do there. It performs no I/O.

// AgentCommand is the hidden kraftctl command that runs inside the cluster.
const AgentCommand = "agent"

// imageExecutable is the path of kraftctl in its own image.
const imageExecutable = "/kraftctl"

// CollectRequest is the standard input of "kraftctl agent collect". All paths are those that
// Kafka's container uses, so that the collected facts match the node's configuration and logs.
type CollectRequest struct {
	// Config has the node's storage settings, without secrets. It is empty if they are unknown.
	Config     string `json:"config,omitempty"`
	ConfigName string `json:"configName,omitempty"`
	// KafkaVersion is the version by whose rules Config is read.
	KafkaVersion string `json:"kafkaVersion,omitempty"`

	// SearchRoots are searched for log directories if Config does not lead to a formatted one.
	SearchRoots []string `json:"searchRoots,omitempty"`

	// Mounts map Kafka's paths to those of the agent's container. They are empty if the agent
	// runs in Kafka's container.
	Mounts []fsx.Mount `json:"mounts,omitempty"`
}

// ErrEmptyVolume is the result of collecting a node whose configuration is unknown and whose
// volumes have no files. The agent reports it by its text.
var ErrEmptyVolume = errors.New("the volumes are empty")

// site is a running container in which the agent can be started.
type site struct {
	pod        string
	container  *container
	executable string
}

// errUnsuitable means that a container does not see the volumes that a task needs.
var errUnsuitable = errors.New("the container does not mount the node's volumes")

// kraftctlPath matches an absolute path to kraftctl in a command line.
var kraftctlPath = text.LazyRegexp(`(?:^|[\s"';&|])((?:/[\w.-]+)*/kraftctl)(?:\s|$)`)

// existingSites returns the running containers that may have kraftctl, the most likely first.
func (m *Member) existingSites() []site {
	spec := &m.pod.Spec
	var sites []site
	for _, c := range slices.Concat(spec.EphemeralContainers, spec.InitContainers, spec.Containers) {
		if !m.isRunning(&c) {
			continue
		}

		probes := slices.Concat(
			c.ReadinessProbe.Exec.Command, c.StartupProbe.Exec.Command, c.LivenessProbe.Exec.Command)
		match := kraftctlPath().FindStringSubmatch(strings.Join(slices.Concat(c.Command, c.Args, probes), " "))
		switch {
		case c.usesKraftctlImage():
			sites = append(sites, site{pod: m.Name(), container: &c, executable: imageExecutable})
		case match != nil:
			sites = append(sites, site{pod: m.Name(), container: &c, executable: match[1]})
		case c.Name == m.kafka.Name:
			sites = append(sites, site{pod: m.Name(), container: &c, executable: "kraftctl"})
		}
	}
	return sites
}

// logDirectories returns the configured directories, or nil if the configuration is unknown.
func (m *Member) logDirectories() []string {
	if !m.Config.Known() {
		return nil
	}
	return m.Config.Value.Node.Directories()
}

// dataMounts returns the mounts of Kafka's container that are claims or hold a log directory.
func (m *Member) dataMounts() []volumeMount {
	return slices.DeleteFunc(slices.Clone(m.kafka.VolumeMounts), func(mount volumeMount) bool {
		holdsDirectory := slices.ContainsFunc(m.logDirectories(), func(dir string) bool {
			location, ok := m.locate(m.kafka, dir)
			return ok && location.volume == mount.Name
		})
		return !holdsDirectory && !m.pod.isClaim(mount)
	})
}

// collectRequest returns the request with which the agent reads the node from container c.
func (m *Member) collectRequest(c *container) (*CollectRequest, error) {
	request := &CollectRequest{}
	isKafkaContainer := c.Name == m.kafka.Name
	for _, mount := range m.dataMounts() {
		request.SearchRoots = append(request.SearchRoots, mount.MountPath)
		if isKafkaContainer {
			continue
		}

		location, isKnown := m.locate(m.kafka, mount.MountPath)
		actual, isVisible := m.pathIn(c, location, false)
		if !isKnown || !isVisible {
			return nil, errUnsuitable
		}
		request.Mounts = append(request.Mounts, fsx.Mount{Path: mount.MountPath, Actual: actual})
	}

	// To another container, a directory in the file system of Kafka's container looks empty.
	isHidden := func(dir string) bool {
		_, isOnVolume := m.locate(m.kafka, dir)
		return !isOnVolume && !isKafkaContainer
	}
	if m.Config.Known() && !slices.ContainsFunc(m.logDirectories(), isHidden) {
		settings := m.Config.Value.StorageSettings()
		request.Config = string(settings.Text)
		request.ConfigName = settings.Node.File
		request.KafkaVersion = settings.Node.Release.String()
	}

	if request.Config == "" && len(request.SearchRoots) == 0 {
		return nil, errUnsuitable
	}
	return request, nil
}

// PlanLocation is the metadata log directory next to which "kraftctl ensure" looks for a
// recovery plan.
type PlanLocation struct {
	// LogDirectory is the path in the container that runs ensure.
	LogDirectory string

	parent volumePath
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
	logDir, isVisible := m.pathIn(ensure, location, true)
	if !isOnVolume || !isVisible {
		return PlanLocation{}, fmt.Errorf("log directory %s is not on a volume that container %s can write to",
			metadataLogDir, ensure.Name)
	}

	parent, isOnVolume := m.locate(ensure, path.Dir(logDir))
	if !isOnVolume || parent.volume != location.volume {
		return PlanLocation{}, fmt.Errorf("the plan must be stored next to log directory %s, "+
			"but the parent directory is not on the same volume in container %s", logDir, ensure.Name)
	}
	return PlanLocation{LogDirectory: logDir, parent: parent}, nil
}

// logDirectoryIn returns the path of the log directory in a container that can write next to it.
func (m *Member) logDirectoryIn(c *container, plan PlanLocation) (string, error) {
	parent, isWritable := m.pathIn(c, plan.parent, true)
	if !isWritable {
		return "", errUnsuitable
	}
	return path.Join(parent, path.Base(plan.LogDirectory)), nil
}
