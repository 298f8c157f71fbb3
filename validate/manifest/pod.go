package manifest

// This file converts the containers of a Kubernetes pod and resolves their variables.

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// pod is one replica of a Kubernetes workload.
type pod struct {
	resource             // the workload
	name          string // the pod's name, or the workload's name if hasRandomName is set
	spec          *node  // the pod specification
	ordinal       int    // the ordinal in a StatefulSet, or -1
	hasRandomName bool   // Kubernetes chooses the name when it creates the pod
}

// The field paths of the labels that Kubernetes gives to the pods of a StatefulSet.
const (
	podIndexLabel = "metadata.labels['apps.kubernetes.io/pod-index']" // since Kubernetes 1.28
	podNameLabel  = "metadata.labels['statefulset.kubernetes.io/pod-name']"
)

// containers returns the specifications of the init containers and the regular containers.
func (p pod) containers() []*node {
	return slices.Concat(p.spec.list("initContainers"), p.spec.list("containers"))
}

// newContainer converts the specification of one of the pod's containers.
func (p pod) newContainer(spec *node, title string) container {
	c := container{
		Node:       Node{Name: title, Image: spec.text("image"), InPod: true},
		place:      spec.Place,
		imagePlace: spec.at("image"),
		pod:        &p,
		spec:       spec,
		entrypoint: spec.texts("command"),
		command:    spec.texts("args"),
		memory:     spec.get("resources", "limits", "memory"),
	}
	c.readProbes()

	if p.ordinal >= 0 && p.text("spec", "podManagementPolicy") != "Parallel" {
		c.Ordered = cmp.Or(p.get("spec", "podManagementPolicy"), p.get("spec", "replicas"), p.get("spec")).Place
	}
	c.Network.Host = p.spec.text("hostNetwork") == "true"
	if !p.hasRandomName {
		c.hostname = p.name
	}
	for _, entry := range spec.list("volumeMounts") {
		c.setMount(p.readVolumeMount(entry))
	}

	// Entries of env override those of envFrom and may refer to them.
	c.serviceLinks = p.serviceLinks()
	for _, entry := range spec.list("envFrom") {
		p.readEnvFrom(entry, &c)
	}
	for _, entry := range spec.list("env") {
		p.readEnv(entry, &c)
	}
	return c
}

// serviceLinks returns the NAME_PORT variables that Kubernetes sets for the Services in the
// pod's namespace. Kubernetes sets more variables, but no image rejects those.
func (p pod) serviceLinks() settings {
	if p.spec.text("enableServiceLinks") == "false" {
		return nil
	}

	var links settings
	for _, service := range p.services {
		name := service.name()
		if path.Dir(service.File) != path.Dir(p.File) || !service.is("Service", name, p.namespace()) {
			continue
		}
		hasClusterIP := service.text("spec", "clusterIP") != "None" && service.text("spec", "type") != "ExternalName"
		if hasClusterIP {
			variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "_PORT"
			links.set(setting{name: variable, value: name})
		}
	}
	return links
}

// readEnvFrom adds the variables of an envFrom entry to c, or records that they are missing.
func (p pod) readEnvFrom(entry *node, c *container) {
	name := entry.text("configMapRef", "name")
	if name == "" {
		c.missing = "the container loads variables from Secret " + entry.text("secretRef", "name")
		return
	}
	configMap, problem := p.findResource("ConfigMap", name)
	if problem != "" {
		c.missing = "the container loads variables from ConfigMap " + name + ", " + problem
		return
	}

	for _, f := range configMap.pairs("data") {
		c.env.set(setting{name: entry.text("prefix") + f.key.value, value: f.value.value, place: f.key.Place})
	}
}

// readEnv adds the variable of an env entry to c.
func (p pod) readEnv(entry *node, c *container) {
	name := entry.get("name")
	if name == nil {
		return
	}

	variable := setting{name: name.value, place: name.Place}
	if source := entry.get("valueFrom"); source != nil {
		variable.value, variable.unknown = p.resolveValueFrom(source)
	} else if value := entry.get("value"); value != nil && !value.null {
		variable.place = value.Place
		variable.value, variable.unknown = expandReferences(value.value, c.env)
	}
	c.env.set(variable)
}

// resolveValueFrom returns the value of a valueFrom source, or the reason why it is unknown.
func (p pod) resolveValueFrom(source *node) (value, unknown string) {
	if fieldPath := source.text("fieldRef", "fieldPath"); fieldPath != "" {
		return p.resolveFieldRef(fieldPath)
	}
	if name := source.text("configMapKeyRef", "name"); name != "" {
		key := source.text("configMapKeyRef", "key")
		configMap, _ := p.findResource("ConfigMap", name)
		if found := configMap.get("data", key); found != nil {
			return found.value, ""
		}
		return "", fmt.Sprintf("the value comes from key %s of ConfigMap %s", key, name)
	}
	if name := source.text("secretKeyRef", "name"); name != "" {
		return "", "the value comes from Secret " + name
	}
	return "", "the value is known only in the running container"
}

// resolveFieldRef returns the value of a field of the pod. For an unknown field, it returns
// the reason and a suffix that keeps the made-up host names of different pods distinct.
func (p pod) resolveFieldRef(fieldPath string) (value, unknown string) {
	inStatefulSet := p.ordinal >= 0
	switch {
	case fieldPath == "metadata.name" && !p.hasRandomName, fieldPath == podNameLabel && inStatefulSet:
		return p.name, ""
	case fieldPath == "metadata.namespace" && p.namespace() != "":
		return p.namespace(), ""
	case fieldPath == podIndexLabel && inStatefulSet:
		return strconv.Itoa(p.ordinal), ""
	}
	return "-" + p.name, "the value comes from " + fieldPath + " of the running pod"
}

// reference matches $(NAME) and the escaped dollar sign $$.
var reference = text.LazyRegexp(`\$\$|\$\([^)]*\)`)

// expandReferences replaces each $(NAME) in template with its value in env, as Kubernetes
// does. An undefined reference stays unchanged, and $$(NAME) becomes $(NAME). If the result
// depends on an unknown value, unknown is the reason.
func expandReferences(template string, env settings) (value, unknown string) {
	var pending substitutions
	marked := reference().ReplaceAllStringFunc(template, func(match string) string {
		if match == "$$" {
			return "$"
		}
		name := match[len("$(") : len(match)-len(")")]
		if variable := env.get(name); variable.name != "" {
			return pending.add(variable)
		}
		return match
	})
	return pending.apply(marked)
}

// readProbes records the commands of all probes, and the ports that must respond before
// the container is ready.
func (c *container) readProbes() {
	portsByName := map[string]string{}
	for _, port := range c.spec.list("ports") {
		if name := port.text("name"); name != "" {
			portsByName[name] = port.text("containerPort")
		}
	}

	for _, kind := range []string{"startupProbe", "readinessProbe"} {
		command := c.spec.texts(kind, "exec", "command")
		port := c.spec.text(kind, "tcpSocket", "port")
		port = cmp.Or(portsByName[port], port)
		c.probe = append(c.probe, command...)
		c.ProbedPorts = append(c.ProbedPorts, portsIn(append(command, port))...)
	}
	c.probe = append(c.probe, c.spec.texts("livenessProbe", "exec", "command")...)
}

var portNumber = text.LazyRegexp(`\b\d{2,5}\b`)

// portsIn returns the numbers in a command that may be ports.
func portsIn(words []string) []int {
	var ports []int
	for _, number := range portNumber().FindAllString(strings.Join(words, " "), -1) {
		port, _ := strconv.Atoi(number) // the pattern matches only digits
		ports = append(ports, port)
	}
	return ports
}

// localBootstrapPort captures the local port to which a Kafka tool connects.
var localBootstrapPort = text.LazyRegexp(`--bootstrap-server[ =](?:localhost|127\.0\.0\.1):(\d+)`)

// checkProbeBootstrapPort reports a probe or health check that runs a Kafka tool against a
// local port on which the node does not listen.
func (c *container) checkProbeBootstrapPort(node *config.Node) {
	match := localBootstrapPort().FindStringSubmatch(strings.Join(c.probe, " "))
	if match == nil {
		return
	}
	port, _ := strconv.Atoi(match[1]) // the pattern matches only digits
	if slices.ContainsFunc(node.Listeners, func(listener config.Endpoint) bool { return listener.Port == port }) {
		return
	}

	c.addFault(NeverReady, "listeners", c.place,
		fmt.Sprintf("%s will never become healthy because its healthcheck uses port %d, which has no listener",
			c.Name, port),
		"Use a port from listeners in the healthcheck. For a dedicated controller, check only "+
			"that the port is open: nc -z localhost 9093.")
}
