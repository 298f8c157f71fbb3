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

// wildcardControllerListener reports the controller listeners that some patch releases advertise as 0.0.0.0.
func wildcardControllerListener(n *node, r *Rule) {
	defect := release.AdvertisesWildcardController
	if !defect.Affects(n.Release, n.patch) || n.unknown(advertisedKey) {
		return
	}
	for _, l := range n.listeners {
		_, isAdvertised := find(n.advertised, l.Name)
		if l.Host != "0.0.0.0" || !n.isControllerName(l.Name) || isAdvertised && n.hasAdvertised {
			continue
		}
		r.at(n, listenersKey, "controller listener %s binds to 0.0.0.0, which Kafka %s.0 rejects",
			l.Name, n.Release).pointAt(listenerEntry(l.Name)).
			because("The node will fail to start, because this version advertises the address "+
				"that the listener binds to ("+defect.Issue+").").
			advise("Use %s://:%d in listeners, or upgrade to Kafka %s.", l.Name, l.Port, defect.FixedIn())
	}
}

func advertisedUnroutable(n *node, r *Rule) {
	wildcardControllerListener(n, r)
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
			r.at(n, key, "this node advertises the wildcard address %s", e).pointAt(listenerEntry(e.Name)).
				asIf(e.Host != "0.0.0.0", finding.Warning)
		}
	}
}

func portOutOfRange(n *node, r *Rule) {
	check := func(key string, port, least int) {
		if port < least || port > 65535 {
			why := "No node or client can connect to this port."
			if key == listenersKey {
				why = "The node cannot listen on this port."
			}
			r.at(n, key, "invalid port %d in %s", port, key).because(why).
				advise("Use a port from 1 to 65535 in %s.", key).
				pointAt(portEntry(port))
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
				r.at(n, key, "IPv6 address %s in %s has no brackets", entry, key).
					advise("Write the address in %s as [address]:port.", key).
					pointAt(func(written string) bool { return strings.HasSuffix(written, entry) })
			}
		}
	}
}

func severalControllerListeners(n *node, r *Rule) {
	if n.onlyBroker() && len(n.controllerNames) > 1 {
		r.at(n, controllerKey, "controller.listener.names has %d entries, but a broker uses only the first (%s)",
			len(n.controllerNames), n.controllerName())
	}
}

func sslKeystoreMissing(n *node, r *Rule) {
	keys := []string{"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.certificate.chain", "ssl.engine.factory.class"}
	for _, e := range n.listeners {
		has := func(key string) bool { _, text := n.listenerSetting(e.Name, key); return text != "" }
		if strings.HasSuffix(e.Protocol, "SSL") && !(n.onlyBroker() && n.isControllerName(e.Name)) && !slices.ContainsFunc(keys, has) {
			r.at(n, listenersKey, "listener %s uses %s but has no keystore", e.Name, e.Protocol).
				pointAt(listenerEntry(e.Name)).
				advise("Set ssl.keystore.location for all listeners, or "+
					"listener.name.%s.ssl.keystore.location for this listener only.", strings.ToLower(e.Name))
		}
	}
}

func refusedAtStart(n *node, r *Rule) {
	guessed := n.src.Deployment != nil && n.src.Release == nil // nobody knows the release of the image
	for _, late := range n.RefusedLater() {
		if late.Stops {
			r.at(n, late.Key, "Kafka will exit during startup because of %s", late.Key).evidence("%s", late.Message).
				asIf(late.Removed && guessed, finding.Warning).advise("%s", late.Hint)
		} else {
			r.at(n, late.Key, "connections to listener %s will fail because of %s", late.Listener, late.Key).
				evidence("%s", late.Message).
				because("The node will start, but clients will not be able to use this listener.").
				advise("%s", late.Hint)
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
			r.at(n, e.Key, "Kafka %s will exit unless a JVM option allows this OAuth URL", n.Release).
				evidence("%s is %s", e.Key, url).asIf(n.src.Release == nil, finding.Info).
				advise("Add -D%s=%s to KAFKA_OPTS. Separate multiple URLs with commas.", option, url)
			return
		}
	}
}

func jbodUnsupported(n *node, r *Rule) {
	if n.broker && len(n.LogDirs) > 1 {
		r.at(n, n.given(logDirsKey, logDirKey),
			"Kafka %s does not support JBOD in KRaft mode, but this broker has %d log directories", n.Release,
			len(n.LogDirs))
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
			r.at(n, logDirsKey, "log.dirs lists the same directory twice (%s and %s)", other, dir).
				pointAt(exactEntry(dir)).asIf(literal && n.Release >= release.V4_2, finding.Warning)
		}
		written[clean] = dir
	}
	inside := func(key, dir string) {
		for parent := path.Dir(path.Clean(dir)); len(parent) > 1; parent = path.Dir(parent) {
			if outer, ok := written[parent]; ok {
				r.at(n, key, "directory %s in %s is inside log directory %s", dir, key, outer).
					advise("Change %s so that no log directory is inside another.", key).pointAt(exactEntry(dir))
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
			r.at(n, key, "%s uses the temporary directory %s", key, dir).
				advise("Set %s to a directory on persistent storage.", key).pointAt(exactEntry(dir))
		default:
			r.at(n, key, "%s is not set, so Kafka stores data in the temporary directory %s", key, dir)
		}
	})
}

func logDirRelative(n *node, r *Rule) {
	n.dataDirs(func(key, dir string) {
		switch {
		case isQuoted(dir), dir[0] > 0x7f, isDrive(dir), strings.HasPrefix(dir, "/"), dir[0] == '"':
			return // right, or another rule's business
		case strings.HasPrefix(dir, "~"):
			r.at(n, key, "%s contains %s, but Kafka does not expand ~", key, dir).
				because("Kafka will store data in a directory named ~ under its working directory.").
				pointAt(exactEntry(dir))
		case strings.Contains(dir, ":/"):
			r.at(n, key, "%s contains the URL %s instead of a path", key, dir).
				because("Kafka treats a URL as a path relative to its working directory.").pointAt(exactEntry(dir))
		default:
			r.at(n, key, "%s contains the relative path %q", key, dir).
				advise("Use an absolute path in %s.", key).pointAt(exactEntry(dir))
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
			r.add(held[0], "depends_on", held[0].src.Container.After[n.src.Container.Name],
				fmt.Sprintf("service %s will never start because it waits for service %s to become healthy",
					held[0].src.Container.Name, n.src.Container.Name)).
				because(fmt.Sprintf("The health check passes only after a majority of the %s have started.",
					text.Count(size, "controller"))).advise("Use condition: service_started in depends_on.")
			return
		}
	}
	waiting = only(waiting, func(n *node) bool { return n.src.Container.InPod })
	for _, set := range groupBy(waiting, func(n *node) finding.Place { return n.src.Container.Ordered }) {
		if at := set[0].src.Container.Ordered; at.Line > 0 && tooFew(len(set)-1) {
			r.add(set[0], "podManagementPolicy", at, "the StatefulSet will never create its second pod").
				because(fmt.Sprintf("Kubernetes creates the second pod only after the first pod is ready. The first "+
					"pod cannot become ready until a majority of the %s are running.", text.Count(size, "controller"))).
				advise("Set podManagementPolicy: Parallel. The field is immutable, so you must " +
					"recreate an existing StatefulSet.")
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
	r.at(hidden[0], votersKey, "the pods will never become ready because the controllers cannot reach each other").
		evidence("controller.quorum.voters uses the host %s", v.Host).
		because("The Service routes only to ready pods, but a pod becomes ready only after it reaches "+
			"the controllers.").pointAt(voterEntry(v)).
		advise("Set %s in Service %s.", settings, route.Service.Name).
		also(route.Service.Place, "the Service is defined here")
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
				r.at(n, votersKey, "this container cannot resolve host %s in controller.quorum.voters", v.Host).
					evidence("%s", why).pointAt(voterEntry(v)).
					advise("Use the service name of controller %d as its host, and put both services on "+
						"the same network.", v.ID)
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
				r.at(n, votersKey, "host %s in controller.quorum.voters does not exist", v.Host).
					evidence("%s", route.Nowhere).pointAt(voterEntry(v))
			case !route.Own && !service.Headless && route.Pod == "" && !slices.Contains(service.Ports, v.Port):
				r.at(n, votersKey, "Service %s does not expose port %d of controller %d", service.Name, v.Port, v.ID).
					evidence("controller.quorum.voters contains %s", v).pointAt(voterEntry(v)).
					advise("Add port %d to Service %s.", v.Port, service.Name).
					also(service.Place, "the Service is defined here")
			case !service.Headless && route.Pod != "" && !route.Own && (service.Early || !n.waits()):
				r.at(n, votersKey, "host %s in controller.quorum.voters may not resolve", v.Host).
					because("Kubernetes guarantees DNS names for pods only under a headless Service.").
					pointAt(voterEntry(v)).warn().
					advise("Set clusterIP: None in Service %s.", service.Name).
					also(service.Place, "the Service is defined here")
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
			at, message := n.src.Container.Storage[dir].Place,
				key+" directory "+dir+" is on an emptyDir, which is deleted with the pod"
			if at.Line == 0 {
				at, message = n.at(1, 1), key+" directory "+dir+" is not on a volume and is deleted with the container"
			}
			f := r.add(n, key, at, message).asIf(len(n.voters) < 2, finding.Info).
				because("A rescheduled pod starts with an empty directory, so the node loses its data.")
			if n.controller {
				f.Why += " If that happens to a majority of the controllers, the cluster metadata can be lost."
			}
			if metadata {
				f.Severity = finding.Error
				f.because("A recreated controller will have no topic metadata, so the brokers, which keep "+
					"their data, will mark all replicas as stray.").
					advise("Mount a persistent volume at %s.", dir)
			}
		})
	}
}

func diskRootAsLogDir(n *node, r *Rule) {
	for _, dir := range n.LogDirs {
		volume := n.src.Container.Storage[dir]
		if !n.broker || !volume.Root {
			continue
		}

		verb := "may"
		if volume.LostAndFound == manifest.Proven {
			verb = "will"
		}
		f := r.at(n, n.given(logDirsKey, logDirKey, logDirsKey),
			"log directory %s is the root of a volume and %s contain lost+found", dir, verb)
		f.pointAt(exactEntry(dir)).advise("Set log.dirs to %s, or mount a subPath.", path.Join(dir, "kraft"))
		f.Severity = volume.LostAndFound.Severity()
	}
}

func retentionExceedsDisk(n *node, r *Rule) {
	const key = "log.retention.bytes"
	kept, known := n.Int(key)
	segment, _ := n.Int("log.segment.bytes")
	for _, dir := range n.LogDirs {
		if size := int64(n.src.Container.Storage[dir].Size); n.broker && known && kept > 0 && size > 0 && kept+segment >= size {
			r.at(n, key, "log.retention.bytes lets a single partition grow to %d MiB, but the disk has only %d MiB",
				(kept+segment)>>20, size>>20)
		}
	}
}
