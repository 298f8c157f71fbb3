package manifest

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// mount is something a container has at a directory or file.
type mount struct {
	// name is that of a pod's volume; target is the path in the container.
	name   string
	target string
	// subPath is the file or directory of a pod's volume that is mounted; empty for the whole volume.
	subPath string
	// source names the volume or the directory outside; empty for one that is gone with the container.
	source string
	place  finding.Place
	volume bool // it is a volume of its own, rather than a directory of the machine
	disk   bool // the whole of a file system is mounted there, which was made for it
	empty  bool // there is nothing in it when the container starts
	size   int  // its bytes; 0 when nobody knows

	claim *provisioning // nil unless the volume belongs to a PersistentVolumeClaim
}

// Volume is where a directory of a container is kept.
type Volume struct {
	Source string // names the volume, or the directory outside; empty when the data goes with the container
	Root   bool   // the directory is the root of a file system
	Size   int    // the bytes of the disk; 0 when nobody knows
	// LostAndFound is how likely the directory is to contain lost+found when Kafka starts.
	LostAndFound Likelihood
	// Place is where it is mounted; the zero Place when nothing is.
	finding.Place
}

// askedPort is the port of its own container that a tool of Kafka's asks.
var askedPort = text.LazyRegexp(`--bootstrap-server[ =](?:localhost|127\.0\.0\.1):(\d+)`)

// deploy finds out how the node is run: its pod, and the volumes that the data directories are on. It reports when there are volumes for data
// and none is used. Where an image that is not known keeps its data, only its settings can say.
func (c *container) deploy() {
	node := config.Check(c.Text, config.Options{Release: c.rules(), Unknown: c.Unknown}).Node
	c.JavaOptions = c.javaOptions()
	if asked := askedPort().FindStringSubmatch(strings.Join(c.probe, " ")); asked != nil {
		if port, _ := strconv.Atoi(asked[1]); !slices.ContainsFunc(node.Listeners, func(e config.Endpoint) bool { return e.Port == port }) {
			c.fault(NeverReady, "listeners", c.place,
				fmt.Sprintf("%s will never become healthy because its healthcheck uses port %d, which has no listener",
					c.Name, port),
				"Use a port from listeners in the healthcheck. For a dedicated controller, check only "+
					"that the port is open: nc -z localhost 9093.")
		}
	}
	c.checkHealth(node)
	c.Routes, c.Network.Nowhere = map[string]Route{}, map[string]string{}
	for _, voter := range node.Voters {
		if c.find != nil {
			c.Network.Nowhere[voter.Host] = c.find(voter)
		} else if host := strings.ToLower(strings.TrimSuffix(voter.Host, ".")); c.InPod {
			if host == c.hostname && !c.Network.Host {
				continue // the kubelet puts the name of the pod in /etc/hosts, which takes precedence over a Service
			}
			c.Routes[host] = c.pod.route(host)
		}
	}
	if !c.known && !node.IsSet("log.dirs") {
		return
	}
	kept := slices.Contains(c.Unknown, "log.dirs") // nobody knows where
	c.Storage = map[string]Volume{}
	for _, dir := range append(node.LogDirs, node.MetadataLogDir) {
		c.Storage[dir] = c.volumeOf(dir)
		kept = kept || c.Storage[dir].Source != ""
	}
	hasUnknownDirs := slices.Contains(c.Unknown, "log.dirs") || slices.Contains(c.Unknown, "log.dir")
	if c.pod != nil && !hasUnknownDirs && c.checkHiddenClaim() {
		return
	}

	i := slices.IndexFunc(c.mounts, c.family.forData)
	if kept || len(node.LogDirs) == 0 || i < 0 {
		return
	}

	if m, inner := c.mounts[i], c.hidden(c.mounts[i].target, node.LogDirs[0]); inner != "" {
		c.fault(DataNotOnVolume, "log.dirs", m.place,
			"the image's anonymous volume at "+inner+" hides the volume at "+m.target,
			"Mount the volume at "+inner+" so that it holds log.dirs.")
	} else {
		c.fault(DataNotOnVolume, "log.dirs", m.place,
			"Kafka writes to "+node.LogDirs[0]+", but the volume is mounted at "+m.target,
			"Set log.dirs to a directory under "+m.target+".")
	}
}

// holds reports whether data of the node is kept on a mount.
func (c *container) holds(m mount) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Storage)), func(v Volume) bool { return v.Place == m.place && v.Source != "" })
}

// owned reports a directory of the machine for data that the image's user cannot write to. Docker makes one that is not there, as root.
func (t *tree) owned(c *container) {
	for _, m := range c.mounts {
		if c.running || c.user != "" || t.around.Owner == nil || !strings.HasPrefix(m.source, ".") || !c.holds(m) {
			continue
		}
		owner, known := t.around.Owner(path.Join(path.Dir(m.place.File), m.source))
		whose := fmt.Sprintf("is owned by user %d", owner)
		if owner < 0 {
			whose = "will be created by Docker as root"
		}
		if user := c.family.user; known && owner != user {
			fix := fmt.Sprintf("Run mkdir -p %s; sudo chown %d %[1]s before the first start, or use a named volume.", text.ShellQuote(m.source), user)
			if name := path.Base(path.Clean(m.source)); name == "." || name == ".." {
				// The mount is the project directory or a parent, whose owner must not change.
				fix = fmt.Sprintf("Mount a dedicated directory owned by user %d, or use a named volume.", user)
			}
			c.fault(BindMountOwner, "log.dirs", m.place,
				fmt.Sprintf("the log.dirs mount %s %s, but the image runs as user %d", m.source, whose, user), fix)
		}
	}
}

// replaced reports a Deployment whose changes never come through: unless it says otherwise, Kubernetes ends the old pod only when the new one is ready, and
// the old one holds the disk.
func (p *pod) replaced(c *container) {
	ends := p.get("spec", "strategy", "rollingUpdate", "maxUnavailable") != nil || p.text("spec", "strategy", "type") == "Recreate"
	if p.text("kind") != "Deployment" || ends || c.spec.get("readinessProbe") == nil && c.spec.get("startupProbe") == nil {
		return
	}
	for _, dir := range slices.Sorted(maps.Keys(c.Storage)) {
		if v := c.Storage[dir]; strings.HasPrefix(v.Source, "claim ") {
			c.fault(NeverReady, "strategy", p.at("spec"),
				"rolling updates will hang because the old pod holds "+v.Source+" until the new pod is ready",
				"Set strategy: {type: Recreate} in the Deployment, or use a StatefulSet.")
			return
		}
	}
}

// mountOf returns the innermost mount that contains a path, or the zero mount.
func (c *container) mountOf(name string) mount {
	var innermost mount
	for _, m := range c.mounts {
		if fsx.Within(name, m.target) && len(m.target) > len(innermost.target) {
			innermost = m
		}
	}
	return innermost
}

func (c *container) volumeOf(dir string) Volume {
	m := c.mountOf(dir)
	if m.source == "" || c.hidden(m.target, dir) != "" {
		return Volume{Place: m.place}
	}
	below := strings.TrimPrefix(path.Clean(dir), m.target)
	volume := Volume{Source: m.source + below, Root: m.disk && below == "", Size: m.size, Place: m.place}
	if volume.Root {
		volume.LostAndFound = m.claim.lostAndFound
		if c.mayCleanUp(m) {
			volume.LostAndFound = min(volume.LostAndFound, Likely)
		}
	}
	return volume
}

// hidden returns the volume of the image that lies between a mount and a directory; empty when there
// is none. Docker and
// containerd create an anonymous volume for each VOLUME of the image at which nothing is mounted.
func (c *container) hidden(target, dir string) string {
	for _, inner := range c.family.volumes {
		if inner != path.Clean(target) && fsx.Within(inner, target) && fsx.Within(dir, inner) {
			return inner
		}
	}
	return ""
}

// dataDir is a directory whose name says that it is for data.
var dataDir = text.LazyRegexp(`(?i)(^|[/_-])(data|logs?|storage)([/_-]?\d*)?$|^/var/lib/kafka$|^/bitnami(/kafka)?$|kafka$`)

// forData reports whether a mount is meant for Kafka's data: a volume of its own that is not below the directories of settings
// and programs, or a directory of the machine whose name says so.
func (f *family) forData(m mount) bool {
	others := append([]string{"/etc", "/usr", "/opt", "/var/run", "/run"}, f.mounts...)
	return !slices.ContainsFunc(others, func(other string) bool { return fsx.Within(m.target, other) }) &&
		m.source != "" && path.Ext(m.target) == "" && (m.volume || dataDir().MatchString(m.target))
}

// volume returns what a container mounts. Claims outlive a pod, and so do the directories of the machine it runs on.
func (p pod) volume(m *node) mount {
	name := m.text("name")
	at := mount{name: name, target: m.text("mountPath"), subPath: m.text("subPath"), place: m.Place}
	own := p.name + "/" + name // that no other pod has
	for _, v := range p.spec.list("volumes") {
		if v.text("name") != name {
			continue
		}
		switch claim := v.text("persistentVolumeClaim", "claimName"); {
		case claim != "":
			at.source, at.disk = "claim "+claim, true
			resource, _ := p.one("PersistentVolumeClaim", claim)
			at.size = resource.claimed()
			at.claim = new(p.provisioningOf(resource.node))
		case v.get("nfs") != nil:
			at.source = v.text("nfs", "server") + ":" + v.text("nfs", "path")
		case v.get("ephemeral") != nil:
			at.source, at.disk = own, true
			at.claim = new(p.provisioningOf(v.get("ephemeral", "volumeClaimTemplate")))
		case v.get("hostPath") != nil, v.get("csi") != nil:
			at.source = own
		case v.get("emptyDir") != nil:
			at.place, at.empty = v.Place, m.get("subPath") == nil && p.mounts(name) == 1
		}
	}
	for _, claim := range p.list("spec", "volumeClaimTemplates") {
		if claim.text("metadata", "name") == name {
			at.source, at.disk, at.size = own, true, claim.claimed()
			at.claim = new(p.provisioningOf(claim))
		}
	}
	if at.volume = at.source != ""; !at.volume {
		return at
	}
	if below := m.text("subPath"); below != "" {
		at.source, at.disk = at.source+"/"+below, false
	}
	if m.get("subPathExpr") != nil { // it is there to have the name of the pod in it
		at.source, at.disk = at.source+"/"+p.name, false
	}
	at.disk = at.disk && !p.tidies()
	return at
}

// claimed returns the bytes that a claim asks for; 0 when it does not say.
func (n *node) claimed() int { return bytesOf(n.text("spec", "resources", "requests", "storage")) }

// mounts counts the containers that mount a volume: an init container may have filled it for another one.
func (p pod) mounts(volume string) int {
	return len(slices.DeleteFunc(p.containers(), func(c *node) bool {
		return !slices.ContainsFunc(c.list("volumeMounts"), func(m *node) bool { return m.text("name") == volume })
	}))
}

func (p pod) containers() []*node {
	return slices.Concat(p.spec.list("initContainers"), p.spec.list("containers"))
}

// tidies reports whether a command of the pod knows of the directory that a new file system has.
func (p pod) tidies() bool {
	return slices.ContainsFunc(p.containers(), func(c *node) bool {
		return strings.Contains(strings.Join(slices.Concat(c.texts("command"), c.texts("args")), " "), "lost+found")
	})
}
