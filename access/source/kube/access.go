// This file decides in which containers the agent can run, and what it is asked to do there.
// The agent is the kraftctl process that accesses a node's volumes from inside the cluster.

package kube

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// AgentCommand is the hidden kraftctl command that runs inside the cluster.
const AgentCommand = "agent"

// imageExecutable is the path of kraftctl in its own image.
const imageExecutable = "/kraftctl"

// CollectRequest is the standard input of "kraftctl agent backup". All paths are those that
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
// volumes have no files. The caller recognizes its message in the agent's standard error.
var ErrEmptyVolume = errors.New("the volumes are empty")

// site is a running container in which the agent can be started.
type site struct {
	pod        string
	container  *container
	executable string // the command that starts kraftctl in the container
}

// errUnsuitable means that a container does not see the volumes that a task needs.
var errUnsuitable = errors.New("the container does not mount the node's volumes")

// kraftctlPath captures an absolute path to kraftctl in a command line, such as
// /tools/kraftctl in "sh -c '/tools/kraftctl ensure && exec kafka'".
var kraftctlPath = text.LazyRegexp(`(?:^|[\s"';&|])((?:/[\w.-]+)*/kraftctl)(?:\s|$)`)

// existingSites returns the running containers that may have kraftctl: ephemeral
// containers first, then init containers, and then regular containers.
func (m *Member) existingSites() []site {
	if m.isStuckTerminating() {
		return nil // the status of its containers is outdated
	}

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

// usesKraftctlImage reports whether a container's image has kraftctl as its entry point. A
// private registry may have the image under any name, so the arguments also count.
func (c *container) usesKraftctlImage() bool {
	if len(c.Command) > 0 {
		return c.Command[0] == imageExecutable
	}
	repository, _, _ := strings.Cut(path.Base(c.Image), ":")
	return repository == "kraftctl" || c.runsEnsure() || c.isHelper()
}

// KraftctlImage returns the kraftctl image that the pod uses, or "" if it uses none.
func (m *Member) KraftctlImage() string {
	for _, c := range slices.Concat(m.pod.Spec.InitContainers, m.pod.Spec.Containers) {
		if c.usesKraftctlImage() {
			return c.Image
		}
	}
	return ""
}

// logDirectories returns the configured directories, or nil if the configuration is unknown.
func (m *Member) logDirectories() []string {
	if m.Config == nil {
		return nil
	}
	return m.Config.Directories()
}

// dataMounts returns the mounts of Kafka's container that are claims or hold a log directory.
func (m *Member) dataMounts() []volumeMount {
	return sliceutil.Filter(m.kafka.VolumeMounts, func(mount volumeMount) bool {
		return m.pod.isClaim(mount) || m.hasLogDirectoryOn(mount.Name)
	})
}

// hasLogDirectoryOn reports whether one of the configured directories is on the named volume.
func (m *Member) hasLogDirectoryOn(volumeName string) bool {
	for _, dir := range m.logDirectories() {
		if location, ok := m.locate(m.kafka, dir); ok && location.volume == volumeName {
			return true
		}
	}
	return false
}

// collectRequest returns the request with which the agent reads the node from container c.
// It returns errUnsuitable if c cannot see the node's data.
func (m *Member) collectRequest(c *container, access accessMode) (*CollectRequest, error) {
	request := &CollectRequest{}
	isKafkaContainer := c.Name == m.kafka.Name
	for _, mount := range m.dataMounts() {
		request.SearchRoots = append(request.SearchRoots, mount.MountPath)
		if isKafkaContainer {
			continue
		}

		location, isKnown := m.locate(m.kafka, mount.MountPath)
		actual, isVisible := m.pathIn(c, location, access)
		if !isKnown || !isVisible {
			return nil, errUnsuitable
		}
		request.Mounts = append(request.Mounts, fsx.Mount{Path: mount.MountPath, Actual: actual})
	}

	// Without the configuration, the agent searches the roots for log directories.
	if m.Config != nil && m.canSeeLogDirectories(c) {
		request.Config = string(nodeconfig.StorageSettings(m.Config))
		request.ConfigName = m.Config.File
		request.KafkaVersion = m.Config.Release.String()
	}

	if request.Config == "" && len(request.SearchRoots) == 0 {
		return nil, errUnsuitable
	}
	return request, nil
}

// canSeeLogDirectories reports whether all configured directories exist for container c,
// provided that c mounts the node's volumes. A directory that is not on a volume would look
// empty to every container except Kafka's.
func (m *Member) canSeeLogDirectories(c *container) bool {
	if c.Name == m.kafka.Name {
		return true
	}
	for _, dir := range m.logDirectories() {
		if _, isOnVolume := m.locate(m.kafka, dir); !isOnVolume {
			return false
		}
	}
	return true
}
