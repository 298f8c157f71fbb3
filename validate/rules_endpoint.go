package validate

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

func advertisedUnroutable(n *node, r *Rule) {
	if !n.serves() && !n.hasAdvertised {
		return
	}
	entries := n.advertised
	if !n.hasAdvertised || !n.advertisesControllers() {
		entries = n.brokerEndpoints(entries)
	}
	key := n.advertisedBy
	for _, e := range entries {
		if config.IsWildcard(e.Host) && e.Host != "" {
			r.at(n, key, "no client can connect to %s", e).asIf(e.Host != "0.0.0.0", finding.Warning)
		}
	}
}

func portOutOfRange(n *node, r *Rule) {
	check := func(key string, port, least int) {
		if port < least || port > 65535 {
			r.at(n, key, "%d is no port", port)
		}
	}
	for _, e := range n.listeners {
		check(listenersKey, e.Port, 0)
	}
	for _, e := range n.advertised {
		if n.hasAdvertised {
			check(advertisedKey, e.Port, 1)
		}
	}
	n.quorumAddresses(func(key string, at config.HostPort) {
		if !config.IsWildcard(at.Host) || key == bootstrapKey {
			check(key, at.Port, 1)
		}
	})
}

func ipv6Unbracketed(n *node, r *Rule) {
	for _, key := range []string{listenersKey, advertisedKey, votersKey, bootstrapKey} {
		for _, entry := range n.list(key) {
			if _, after, found := strings.Cut(entry, "@"); found && key == votersKey {
				entry = after
			}
			if address := entry[strings.LastIndexByte(entry, '/')+1:]; strings.Count(address, ":") > 1 && address[0] != '[' {
				r.at(n, key, "%s is an IPv6 address without brackets", entry)
			}
		}
	}
}

func severalControllerListeners(n *node, r *Rule) {
	if n.onlyBroker() && len(n.controllerNames) > 1 {
		r.at(n, controllerKey, "of %s only %s is used", text.Some(n.controllerNames), n.controllerName())
	}
}

func sslKeystoreMissing(n *node, r *Rule) {
	keys := []string{"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.certificate.chain", "ssl.engine.factory.class"}
	for _, e := range n.listeners {
		has := func(key string) bool { _, text := n.listenerSetting(e.Name, key); return text != "" }
		if strings.HasSuffix(e.Protocol, "SSL") && !(n.onlyBroker() && n.isControllerName(e.Name)) && !slices.ContainsFunc(keys, has) {
			r.at(n, listenersKey, "%s is %s and has no key store", e.Name, e.Protocol).
				advise("Set ssl.keystore.location, or listener.name.%s.ssl.keystore.location.", strings.ToLower(e.Name))
		}
	}
}

func refusedAtStart(n *node, r *Rule) {
	guessed := n.src.Deployment != nil && n.src.Release == nil // nobody knows the release of the image
	for _, late := range n.RefusedLater() {
		if late.Stops {
			r.at(n, late.Key, "Kafka begins to start, and exits: %s", late.Message).asIf(late.Removed && guessed, finding.Warning).advise("%s", late.Hint)
		} else {
			r.at(n, late.Key, "nobody can connect to listener %s: %s", late.Listener, late.Message).advise("%s", late.Hint)
		}
	}
	urlNotAllowed(n, r)
}

// urlNotAllowed finds the server of a login by OAuth that Kafka 4 asks only when an option of Java allows it. What a properties file is started with is not known.
func urlNotAllowed(n *node, r *Rule) {
	const option, handlers = "org.apache.kafka.sasl.oauthbearer.allowed.urls", "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	logsIn := func(e config.Endpoint) bool { return n.logsIn(e.Name) }
	given := n.src.Container.JavaOptions
	if n.Release < release.V4_0 || strings.Contains(given, option) || config.HasReference(given) || !slices.ContainsFunc(n.listeners, logsIn) ||
		!slices.ContainsFunc(n.entries, func(e java.Entry) bool {
			return strings.HasPrefix(java.Trim(e.Value), handlers) && strings.HasSuffix(e.Key, ".callback.handler.class")
		}) {
		return
	}
	for _, e := range n.entries {
		if url := java.Trim(e.Value); strings.HasSuffix(e.Key, "sasl.oauthbearer.jwks.endpoint.url") || strings.HasSuffix(e.Key, "sasl.oauthbearer.token.endpoint.url") {
			r.at(n, e.Key, "Kafka %s exits unless Java has the option -D%s=%s", n.Release, option, url).asIf(n.src.Release == nil, finding.Info).
				advise("Add it to KAFKA_OPTS. A comma separates several URLs.")
			return
		}
	}
}

func jbodUnsupported(n *node, r *Rule) {
	if n.broker && len(n.LogDirs) > 1 {
		r.at(n, n.given(logDirsKey, logDirKey), "Kafka %s does not handle a failed disk in KRaft mode, and there are %d", n.Release, len(n.LogDirs))
	}
}

func logDirOverlap(n *node, r *Rule) {
	if !n.IsSet(logDirsKey) {
		return
	}
	dirs, written := n.list(logDirsKey), map[string]string{}
	for _, dir := range dirs {
		clean := path.Clean(dir)
		if other, twice := written[clean]; twice {
			literal := other == dir
			r.at(n, logDirsKey, "%s and %s are one directory", other, dir).asIf(literal && n.Release >= release.V4_2, finding.Warning)
		}
		written[clean] = dir
	}
	inside := func(key, dir string) {
		for parent := path.Dir(path.Clean(dir)); len(parent) > 1; parent = path.Dir(parent) {
			if outer, ok := written[parent]; ok {
				r.at(n, key, "%s is inside %s", dir, outer)
			}
		}
	}
	for _, dir := range dirs {
		inside(logDirsKey, dir)
	}
	if !n.onlyController() {
		inside(metadataDirKey, n.text(metadataDirKey))
	}
}

// dataDirs calls say for each directory that holds data, with the key that gives it, or would.
func (n *node) dataDirs(say func(key, dir string)) {
	if key := n.given(logDirsKey, logDirKey, logDirsKey); !n.unknown(key) {
		for _, dir := range n.LogDirs {
			if dir != "" {
				say(key, dir)
			}
		}
	}
	if dir := n.text(metadataDirKey); dir != "" {
		say(metadataDirKey, dir)
	}
}

var volatileDirs = []string{"/tmp", "/var/tmp", "/dev/shm"}

func logDirInTmp(n *node, r *Rule) {
	if n.src.Deployment != nil {
		return // a container keeps /tmp as long as everything else; what counts is its volumes
	}
	n.dataDirs(func(key, dir string) {
		switch {
		case !slices.ContainsFunc(volatileDirs, func(volatile string) bool { return fsx.Within(dir, volatile) }):
		case n.IsSet(key):
			r.at(n, key, "%s is lost at the next reboot", dir)
		default:
			r.at(n, key, "%s is not set: the data goes to %s, which is lost at the next reboot", key, dir)
		}
	})
}

func logDirRelative(n *node, r *Rule) {
	n.dataDirs(func(key, dir string) {
		switch {
		case isQuoted(dir), dir[0] > 0x7f, isDrive(dir), strings.HasPrefix(dir, "/"), dir[0] == '"':
			return // right, or another rule's business
		case strings.HasPrefix(dir, "~"):
			r.at(n, key, "%s is a directory called ~: Kafka does not know home directories", dir)
		case strings.Contains(dir, ":/"):
			r.at(n, key, "%s is a URL, and Kafka takes it for a relative path", dir)
		default:
			r.at(n, key, "%s depends on the directory the node is started in", dir)
		}
	})
}

func isDrive(dir string) bool {
	return len(dir) > 1 && dir[1] == ':' && (dir[0]|0x20) >= 'a' && (dir[0]|0x20) <= 'z'
}

// waits reports whether Kubernetes or Docker calls the node ready only once there is a quorum: a broker opens its ports for clients no sooner, and the one
// for controllers at once.
func (n *node) waits() bool {
	return n.broker && slices.ContainsFunc(n.brokerEndpoints(n.listeners), func(e config.Endpoint) bool {
		return slices.Contains(n.src.Container.Probed, e.Port)
	})
}

func podsNeverReady(c *cluster, r *Rule) {
	ref := c.quorum
	if ref == nil {
		return
	}
	size, _ := c.quorumSize()
	tooFew := func(without int) bool { return size-without < size/2+1 }
	waiting := only(c.controllers, func(n *node) bool { _, votes := ref.voter(n.id); return votes && n.waits() })
	for _, n := range waiting {
		held := only(c.controllers, func(other *node) bool {
			_, votes := ref.voter(other.id)
			return votes && other.src.Deployment == n.src.Deployment && other.src.Container.After[n.src.Container.Name].Line > 0
		})
		if len(held) > 0 && tooFew(len(held)) {
			r.add(held[0], "depends_on", held[0].src.Container.After[n.src.Container.Name], fmt.Sprintf("%s starts only when %s is healthy, and that takes a majority of the %s",
				held[0].src.Container.Name, n.src.Container.Name, text.Count(size, "controller"))).advise("Write condition: service_started.")
			return
		}
	}
	waiting = only(waiting, func(n *node) bool { return n.src.Container.InPod })
	for _, set := range groupBy(waiting, func(n *node) finding.Place { return n.src.Container.Ordered }) {
		if at := set[0].src.Container.Ordered; at.Line > 0 && tooFew(len(set)-1) {
			r.add(set[0], "podManagementPolicy", at, "Kubernetes never makes the second pod: it waits until the first is ready, which takes a majority of the "+
				text.Count(size, "controller")).advise("Set podManagementPolicy: Parallel. Kubernetes takes that only for a new StatefulSet.")
		}
	}
	hidden := only(waiting, func(n *node) bool {
		v, _ := ref.voter(n.id)
		route := n.src.Container.Routes[v.Host]
		return route.Service != nil && !route.Service.Early && !(size == 1 && route.Own)
	})
	if len(hidden) == 0 || size > 1 && !tooFew(len(hidden)-1) {
		return
	}
	v, _ := ref.voter(hidden[0].id)
	route := hidden[0].src.Container.Routes[v.Host]
	settings := "publishNotReadyAddresses: true"
	if route.Pod != "" && !route.Service.Headless {
		settings = "clusterIP: None and " + settings
	}
	r.at(hidden[0], votersKey, "the pods never get ready: %s leads to a pod only when it is ready, and for that it has to find the controllers at this name", v.Host).
		advise("Set %s in Service %s.", settings, route.Service.Name).also(route.Service.Place, "the Service")
}

func voterUnreachable(c *cluster, r *Rule) {
	said := map[string]bool{}
	for _, n := range c.nodes {
		for _, v := range n.voters {
			voter := c.ids[v.ID] // one that is not in the file may be on a machine of that name
			if v.ID == n.id && !n.broker {
				continue // a controller does not connect to itself
			}
			if why := n.src.Container.Network.Nowhere[v.Host]; why != "" && voter != nil && voter.src.Deployment == n.src.Deployment && !said[v.String()] {
				said[v.String()] = true
				r.at(n, votersKey, "there is no host %s for this container: %s", v.Host, why).
					advise("Name controller %d by its service, and put both on one network.", v.ID)
				break
			}
			route := n.src.Container.Routes[v.Host]
			service := route.Service
			if service == nil && route.Nowhere == "" || said[v.String()] {
				continue
			}
			said[v.String()] = true
			switch {
			case route.Nowhere != "":
				r.at(n, votersKey, "there is no host %s: %s", v.Host, route.Nowhere)
			case !service.Headless && route.Pod == "" && !slices.Contains(service.Ports, v.Port):
				r.at(n, votersKey, "Service %s has no port %d, where this node looks for controller %d", service.Name, v.Port, v.ID).
					advise("Add port %d to Service %s.", v.Port, service.Name).also(service.Place, "the Service")
			case !service.Headless && route.Pod != "" && !route.Own && (service.Early || !n.waits()):
				r.at(n, votersKey, "not every cluster has the host %s: Kubernetes promises names of pods only below a headless Service", v.Host).warn().
					advise("Set clusterIP: None in Service %s.", service.Name).also(service.Place, "the Service")
			}
		}
	}
}

// dataInPod finds data that is gone when Kubernetes makes the pod again. What controllers forget is worse where brokers keep their data, and then a Compose
// file is looked at, too: its containers are all made again at once.
func dataInPod(c *cluster, r *Rule) {
	gone := func(n *node, dir string) bool {
		volume, known := n.src.Container.Storage[dir]
		return known && volume.Source == ""
	}
	kept := slices.ContainsFunc(c.brokers, func(n *node) bool {
		return slices.ContainsFunc(n.LogDirs, func(dir string) bool { return n.src.Container.Storage[dir].Source != "" })
	})
	size, _ := c.quorumSize()
	forgotten := kept && len(only(c.controllers, func(n *node) bool { return gone(n, n.MetadataLogDir) })) > size/2
	for _, n := range c.nodes {
		if slices.ContainsFunc(n.src.Container.Faults, func(f finding.Finding) bool { return f.Rule == manifest.DataNotOnVolume }) {
			continue
		}
		n.dataDirs(func(key, dir string) {
			metadata := forgotten && n.controller && dir == n.MetadataLogDir
			if !gone(n, dir) || !n.src.Container.InPod && !metadata {
				return
			}
			at, message := n.src.Container.Storage[dir].Place, dir+" is on an emptyDir, which goes with the pod"
			if at.Line == 0 {
				at, message = n.at(1, 1), dir+" is on no volume: it goes with the container"
			}
			f := r.add(n, key, at, message).asIf(len(n.voters) < 2, finding.Info)
			if metadata {
				f.Severity = finding.Error
				f.because("The brokers keep their data, and the controller comes back without the metadata: it knows of no topic, and the brokers put all replicas aside.").
					advise("Mount a volume there that outlives the container, as the brokers have.")
			}
		})
	}
}

func diskRootAsLogDir(n *node, r *Rule) {
	for _, dir := range n.LogDirs {
		if n.broker && n.src.Container.Storage[dir].Root {
			r.at(n, n.given(logDirsKey, logDirKey, logDirsKey), "%s is the root of a volume, where ext4 has a directory lost+found", dir).
				advise("Set log.dirs to %s, or mount a subPath.", path.Join(dir, "kraft"))
		}
	}
}

func retentionExceedsDisk(n *node, r *Rule) {
	const key = "log.retention.bytes"
	kept, known := n.Int(key)
	segment, _ := n.Int("log.segment.bytes")
	for _, dir := range n.LogDirs {
		if size := int64(n.src.Container.Storage[dir].Size); n.broker && known && kept > 0 && size > 0 && kept+segment >= size {
			r.at(n, key, "one partition may take %d MiB, and the disk has %d", (kept+segment)>>20, size>>20)
		}
	}
}
