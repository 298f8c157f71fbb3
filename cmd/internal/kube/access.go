// This file decides in which containers the agent can run, and what it is asked to do there.
// The agent is the kraftctl process that accesses a node's volumes from inside the cluster.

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

// AgentCommand is the hidden kraftctl command that runs inside the cluster.
const AgentCommand = "agent"

// imageExecutable is the path of kraftctl in its own image.
const imageExecutable = "/kraftctl"

// CollectRequest is the standard input of "kraftctl agent collect". All paths are those that
// Kafka's container uses, so that the collected data matches the node's configuration and logs.
type CollectRequest struct {
	// Config has the node's storage settings, without secrets. It is empty if they are unknown.
	Config string `json:"config,omitempty"`
	// ConfigName is the name by which messages refer to Config.
	ConfigName string `json:"configName,omitempty"`
	// KafkaVersion is the Kafka version for which Config is parsed.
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

// kraftctlPath captures an absolute path to kraftctl in a command line, such as
// /tools/kraftctl in "sh -c '/tools/kraftctl ensure && exec kafka'".
var kraftctlPath = text.LazyRegexp(`(?:^|[\s"';&|])((?:/[\w.-]+)*/kraftctl)(?:\s|$)`)

// existingSites returns the running containers that may have kraftctl: ephemeral
// containers first, then init containers, and then regular containers.
func (m *Member) existingSites() []site {
	spec := &m.pod.Spec
	var sites []site
	for _, c := range slices.Concat(spec.EphemeralContainers, spec.InitContainers, spec.Containers) {
		if !m.isRunning(&c) {
			continue
		}

		if executable, ok := m.executableIn(&c); ok {
			sites = append(sites, site{pod: m.Name(), container: &c, executable: executable})
		}
	}
	return sites
}

// executableIn returns the command that is likely to start kraftctl in container c.
// ok is false if nothing suggests that c has kraftctl.
func (m *Member) executableIn(c *container) (executable string, ok bool) {
	if c.usesKraftctlImage() {
		return imageExecutable, true
	}

	words := slices.Concat(c.Command, c.Args,
		c.ReadinessProbe.Exec.Command, c.StartupProbe.Exec.Command, c.LivenessProbe.Exec.Command)
	if match := kraftctlPath().FindStringSubmatch(strings.Join(words, " ")); match != nil {
		return match[1], true
	}

	// Kafka's image may have kraftctl in its PATH.
	if c.Name == m.kafka.Name {
		return "kraftctl", true
	}
	return "", false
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
// It returns errUnsuitable if c cannot see the node's data.
func (m *Member) collectRequest(c *container) (*CollectRequest, error) {
	request := &CollectRequest{}
	isKafkaContainer := c.Name == m.kafka.Name
	for _, mount := range m.dataMounts() {
		request.SearchRoots = append(request.SearchRoots, mount.MountPath)
		if isKafkaContainer {
			continue
		}

		location, isKnown := m.locate(m.kafka, mount.MountPath)
		actual, isVisible := m.pathIn(c, location, readAccess)
		if !isKnown || !isVisible {
			return nil, errUnsuitable
		}
		request.Mounts = append(request.Mounts, fsx.Mount{Path: mount.MountPath, Actual: actual})
	}

	// A log directory that is not on a volume would look empty to every container except
	// Kafka's. In that case, leave the configuration out so that the agent searches the roots.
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
		return PlanLocation{}, fmt.Errorf("the plan must be stored next to log directory %s, "+
			"but the parent directory is not on the same volume in container %s", logDir, ensure.Name)
	}
	return PlanLocation{LogDirectory: logDir, parent: parent}, nil
}

// logDirectoryIn returns the path of the log directory in a container that can write next to it.
func (m *Member) logDirectoryIn(c *container, plan PlanLocation) (string, error) {
	parent, isWritable := m.pathIn(c, plan.parent, writeAccess)
	if !isWritable {
		return "", errUnsuitable
	}
	return path.Join(parent, path.Base(plan.LogDirectory)), nil
}
