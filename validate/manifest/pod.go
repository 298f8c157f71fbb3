package manifest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A Route describes where a host name leads in Kubernetes. Where the files do not say, it has neither a Service nor a reason for Nowhere.
type Route struct {
	Service *Service // the one that gives the name
	Pod     string   // the pod that the name is of; empty for the name of the Service itself
	Own     bool     // it is a name that the pod finds in its own hosts file
	Nowhere string   // says why there is no such name; empty when there is
}

// Service is a Kubernetes Service.
type Service struct {
	Name string
	finding.Place
	Headless bool // it has no address of its own: its name leads to the pods themselves
	Early    bool // it leads to pods that are not ready, too
	Ports    []int
}

var portNumber = text.LazyRegexp(`\b\d{2,5}\b`)

// probes reads the commands of a container's probes, and the ports that have to answer before it is ready: those of its startup probe, too.
func (c *container) probes() {
	named := map[string]string{}
	for _, port := range c.spec.list("ports") {
		if name := port.text("name"); name != "" {
			named[name] = port.text("containerPort")
		}
	}
	for _, kind := range []string{"startupProbe", "readinessProbe"} {
		command, port := c.spec.texts(kind, "exec", "command"), c.spec.text(kind, "tcpSocket", "port")
		c.probe = append(c.probe, command...)
		c.Probed = append(c.Probed, portsIn(append(command, cmp.Or(named[port], port)))...)
	}
	c.probe = append(c.probe, c.spec.texts("livenessProbe", "exec", "command")...)
}

// portsIn returns the numbers in a command that may be ports.
func portsIn(words []string) (ports []int) {
	for _, number := range portNumber().FindAllString(strings.Join(words, " "), -1) {
		port, _ := strconv.Atoi(number) // only digits
		ports = append(ports, port)
	}
	return ports
}

// route finds what a host leads to from this pod: SERVICE or POD.SERVICE, alone or with the namespace, svc and the cluster's domain.
func (p pod) route(host string) Route {
	name, domain, qualified := strings.Cut(host+".", ".svc.")
	labels := strings.Split(strings.TrimSuffix(name, "."), ".")
	own := !p.random && labels[0] == p.name
	if len(labels) == 1 || len(labels) == 2 && (qualified || labels[1] == p.namespace()) {
		return Route{Service: p.service(labels[0], labels[1:]), Own: own && len(labels) == 1}
	}
	end := strings.LastIndexByte(labels[0], '-')
	set, _ := p.one("StatefulSet", labels[0][:max(end, 0)])
	ordinal, err := strconv.Atoi(labels[0][end+1:])
	below := set.text("spec", "serviceName")
	if below == "" || err != nil || len(labels) > 3 {
		return Route{}
	}
	if below != labels[1] {
		return Route{Nowhere: fmt.Sprintf("the pods of StatefulSet %s have DNS names under %s", set.name(), below)}
	}
	if replicas := set.number(maxReplica, "spec", "replicas"); ordinal >= set.number(0, "spec", "ordinals", "start")+replicas {
		return Route{Nowhere: fmt.Sprintf("StatefulSet %s has only %s", set.name(), text.Count(replicas, "replica"))}
	}
	return Route{Service: p.service(labels[1], labels[2:]), Pod: labels[0], Own: own && domain != ""} // the kubelet writes the whole name into the hosts file
}

// service returns the Service of a name, in the pod's own namespace unless another is given; nil when the files do not have it.
func (p pod) service(name string, namespace []string) *Service {
	own := p.namespace()
	from, _ := p.one("Service", name)
	if from.node == nil || from.text("spec", "type") == "ExternalName" || from.get("spec", "selector") == nil ||
		len(namespace) > 0 && own != "" && namespace[0] != own {
		return nil
	}
	s := &Service{
		Name: name, Place: from.get("spec").Place,
		Headless: from.text("spec", "clusterIP") == "None", Early: from.text("spec", "publishNotReadyAddresses") == "true",
	}
	for _, port := range from.list("spec", "ports") {
		s.Ports = append(s.Ports, port.number(0, "port"))
	}
	return s
}

// mounted makes a node of a container whose image reads a server.properties that a ConfigMap of the files has, and reports whether
// there is one. Bitnami's chart has an init container complete it: it counts the nodes from KAFKA_MIN_ID and fills in their names.
func (c *container) mounted() bool {
	p, at := c.pod, c.configMount()
	if at == nil {
		return false
	}
	first, counted := p.firstID()
	from, value := p.propertiesOf(at.name, counted)
	if value == nil {
		return false
	}
	p.used[value] = true
	c.Text, c.Lines = []byte(value.value), p.textLines(value)
	if counted {
		host := p.name + "." + p.text("spec", "serviceName")
		c.Text = []byte(strings.ReplaceAll(value.value, "advertised-address-placeholder", host))
		c.append(setting{name: "node.id", value: strconv.Itoa(first + max(p.ordinal, 0)), place: p.Place})
	}
	var completed settings
	if counted {
		completed = p.keysSetByBitnamiChart()
	}
	for _, v := range completed {
		c.append(setting{name: v.name, value: unknownValue, place: v.place})
	}
	if c.family.appends {
		for _, q := range c.family.translate(c.env, c.imagePlace) {
			c.append(q)
		}
	}
	if why := c.incomplete(); why != "" {
		p.result.leaveOut(c.Name, "server.properties is mounted from ConfigMap %s, and %s", from.name(), why)
		return true
	}
	for _, v := range completed {
		c.markUnknown(v, p.result)
	}
	c.check(nil) // it has process.roles
	c.deploy()
	p.result.Nodes = append(p.result.Nodes, c.Node)
	return true
}

// firstID returns the number of the first node that an init container of Bitnami's chart gives.
func (p pod) firstID() (int, bool) {
	for _, c := range p.spec.list("initContainers") {
		for _, e := range c.list("env") {
			if e.text("name") == "KAFKA_MIN_ID" {
				return e.number(0, "value"), true
			}
		}
	}
	return 0, false
}

// propertiesOf returns the server.properties in the ConfigMap of a volume, or of any volume of the pod.
func (p pod) propertiesOf(volume string, any bool) (from resource, value *node) {
	for _, v := range p.spec.list("volumes") {
		if !any && v.text("name") != volume {
			continue
		}
		for _, source := range append([]*node{v}, v.list("projected", "sources")...) {
			configMap, _ := p.one("ConfigMap", source.text("configMap", "name"))
			if found := configMap.get("data", "server.properties"); found.isServerProperties() {
				return configMap, found
			}
		}
	}
	return resource{}, nil
}

// configMap makes a node of each server.properties in the data of a ConfigMap. A part of one, or a template whose holes a
// script fills, is left alone.
func (res resource) configMap() {
	for _, f := range res.pairs("data") {
		key, value := f.key.value, f.value
		if res.used[value] || !strings.HasSuffix(key, ".properties") || !value.isServerProperties() {
			continue
		}
		n := Node{Name: "ConfigMap/" + res.name() + " " + key, Text: []byte(value.value), Lines: res.textLines(value)}
		if why := n.incomplete(); why != "" {
			res.result.leaveOut(n.Name, "%s", why)
			continue
		}
		res.result.Nodes = append(res.result.Nodes, n)
	}
}

// isServerProperties reports whether a value of a ConfigMap is the configuration of a node.
func (n *node) isServerProperties() bool {
	props, _ := java.ParseProperties([]byte(n.text())) // what can be read of a broken one says enough
	_, found := props.Get("process.roles")
	return found
}

// incomplete returns why a properties text is none that a node reads; empty when it may be.
func (n *Node) incomplete() string {
	if !hasNodeID(n.Text) {
		return "the file has no node.id, so a script probably completes it"
	}
	props, _ := java.ParseProperties(n.Text)
	for _, e := range props.Deciding() {
		if hole := Hole(e.Value); hole != "" && e.Value != unknownValue {
			return "the file is a template that contains " + hole
		}
	}
	return ""
}

// textLines returns the places of the lines of a text. Those of a literal block (|) stand line by line in the file; any other
// style is known by its beginning only.
func (t *tree) textLines(n *node) []finding.Place {
	lines := strings.Split(n.value, "\n")
	places := make([]finding.Place, len(lines))
	for i := range lines {
		places[i] = n.Place
		if n.literal {
			places[i] = place(n.File, t.lines[n.File], n.Line+1+i, 1)
			places[i].Column += max(0, strings.Index(places[i].Excerpt, strings.TrimSuffix(lines[i], "\r")))
		}
	}
	return places
}
