package manifest

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// resource is a Kubernetes resource, and the result of its file.
type resource struct {
	*tree
	*node
	result *Result
}

// collect finds the resources of a file before any is read, because those of other files may refer to them.
func (t *tree) collect(r *Result) {
	for _, doc := range r.parsed.docs {
		all := []*node{doc}
		if doc.get("apiVersion") == nil {
			continue
		}
		if strings.HasSuffix(doc.text("kind"), "List") {
			all = doc.list("items")
		}
		for _, n := range all {
			t.resources = append(t.resources, resource{t, n, r})
			if n.text("kind") == "Service" {
				t.services = append(t.services, resource{t, n, r})
			}
		}
	}
}

func (res resource) name() string      { return res.text("metadata", "name") }
func (res resource) namespace() string { return res.text("metadata", "namespace") }

func (res resource) is(kind, name, namespace string) bool {
	own := res.namespace()
	return res.text("kind") == kind && (name == "" || res.name() == name) && (own == namespace || own == "" || namespace == "")
}

// named returns the resources of a kind and name that a resource means. An empty name is any.
func (res resource) named(kind, name string) []resource {
	return res.nearest(func(other resource) bool { return other.is(kind, name, res.namespace()) })
}

// nearest are, of the resources that fit, those of the resource's own file, or else those whose files are nearest. Directories hold the same
// names again for other environments.
func (res resource) nearest(fits func(resource) bool) []resource {
	var found []resource
	best := -1
	for _, other := range res.resources {
		if !fits(other) {
			continue
		}
		closeness := 1 << 20
		if other.File != res.File {
			closeness = common(path.Dir(other.File), path.Dir(res.File))
		}
		if closeness > best {
			best, found = closeness, nil
		}
		if closeness == best {
			found = append(found, other)
		}
	}
	return found
}

// one returns the resource of a kind and name that is meant; none when there is none, or several files have one.
func (res resource) one(kind, name string) (found resource, why string) {
	switch all := res.named(kind, name); {
	case name == "" || len(all) == 0:
		return resource{}, "which is not defined in the given files"
	case len(all) > 1 && all[0].File != all[1].File:
		return resource{}, "which is defined in more than one file"
	default:
		return all[0], ""
	}
}

func common(a, b string) int {
	one, other := strings.Split(a, "/"), strings.Split(b, "/")
	n := 0
	for n < min(len(one), len(other)) && one[n] == other[n] {
		n++
	}
	return n
}

// podPaths are where the kinds of workloads have the specification of their pods.
var podPaths = map[string][]string{
	"Pod":         {"spec"},
	"Deployment":  {"spec", "template", "spec"},
	"StatefulSet": {"spec", "template", "spec"},
	"ReplicaSet":  {"spec", "template", "spec"},
	"DaemonSet":   {"spec", "template", "spec"},
}

// podIndex is the label of a StatefulSet's pod that holds its ordinal (Kubernetes 1.28 on).
const podIndex = "metadata.labels['apps.kubernetes.io/pod-index']"

// podNameLabel is the label of a StatefulSet's pod that holds its name.
const podNameLabel = "metadata.labels['statefulset.kubernetes.io/pod-name']"

// otherOperators are the kinds of resources that operators besides Strimzi make Kafka nodes of.
var otherOperators = text.LazyRegexp(`^(Kafka|KafkaCluster|KRaftController)$`)

// read makes nodes of the resource, which may refer to those of other files.
func (res resource) read() {
	kind := res.text("kind")
	group, _, _ := strings.Cut(res.text("apiVersion"), "/")
	switch at := podPaths[kind]; {
	case res.result.Err != nil:
	case at != nil && !res.owned():
		res.workload(kind, res.get(at...))
	case kind == "Kafka" && group == "kafka.strimzi.io":
		res.strimzi()
	case kind == "KafkaNodePool":
		cluster := res.text("metadata", "labels", "strimzi.io/cluster")
		if len(res.named("Kafka", cluster)) > 0 {
			res.result.Merged = true
		} else {
			res.result.leaveOut("KafkaNodePool/"+res.name(), "its Kafka resource is not in the given files")
		}
	case otherOperators().MatchString(kind):
		res.result.Unread = append(res.result.Unread, kind+" of "+group)
	}
}

// owned reports whether a workload was made from another one that is among the resources, as kubectl get prints both.
func (res resource) owned() bool {
	return slices.ContainsFunc(res.list("metadata", "ownerReferences"), func(owner *node) bool {
		return len(res.named(owner.text("kind"), owner.text("name"))) > 0
	})
}

type pod struct {
	resource
	name    string
	spec    *node // its specification
	ordinal int   // its number in a StatefulSet; -1 elsewhere
	random  bool  // nobody knows the name before the pod runs
}

func (res resource) workload(kind string, spec *node) {
	name, replicas := res.name(), res.number(1, "spec", "replicas")
	if replicas > maxReplica {
		res.result.note("only the first %d of %d replicas of %s/%s were checked", maxReplica, replicas, kind, name)
		replicas = maxReplica
	}
	res.reportMisplacedContainer(kind+"/"+name, spec)

	start := res.number(0, "spec", "ordinals", "start")
	for _, c := range spec.list("containers") {
		for i := range replicas {
			p := pod{resource: res, name: name, spec: spec, ordinal: -1, random: kind != "Pod"}
			title := kind + "/" + name
			if kind == "StatefulSet" {
				p.name, p.ordinal, p.random = fmt.Sprintf("%s-%d", name, start+i), start+i, false
				title = fmt.Sprintf("%s[%d]", title, p.ordinal)
			} else if i > 0 {
				title = fmt.Sprintf("%s[%d]", title, i)
			}
			if c.kind == yaml.MappingNode {
				p.add(p.result, p.newContainer(c, title))
			}
		}
	}
}

func (p pod) newContainer(from *node, title string) container {
	c := container{
		Node: Node{Name: title, Image: from.text("image"), InPod: true}, place: from.Place, imagePlace: from.at("image"), pod: &p, spec: from,
		entrypoint: from.texts("command"), command: from.texts("args"), memory: from.get("resources", "limits", "memory"),
	}
	c.probes()
	if p.ordinal >= 0 && p.text("spec", "podManagementPolicy") != "Parallel" {
		c.Ordered = cmp.Or(p.get("spec", "podManagementPolicy"), p.get("spec", "replicas"), p.get("spec")).Place
	}
	c.Network.Host = p.spec.text("hostNetwork") == "true"
	if !p.random {
		c.hostname = p.name
	}
	for _, m := range from.list("volumeMounts") {
		c.mount(p.volume(m))
	}
	p.links(&c)
	for _, all := range from.list("envFrom") {
		p.envFrom(all, &c)
	}
	for _, e := range from.list("env") {
		p.env(e, &c)
	}
	return c
}

// links adds the variables that Kubernetes sets for the Services of the pod's namespace, as far as an image minds them.
func (p pod) links(c *container) {
	if p.spec.text("enableServiceLinks") == "false" {
		return
	}
	for _, service := range p.services {
		name := service.name()
		if path.Dir(service.File) != path.Dir(p.File) || !service.is("Service", name, p.namespace()) ||
			service.text("spec", "clusterIP") == "None" || service.text("spec", "type") == "ExternalName" {
			continue
		}
		c.injected.set(setting{name: strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "_PORT", value: name})
	}
}

func (p pod) envFrom(from *node, c *container) {
	name := from.text("configMapRef", "name")
	if name == "" {
		c.missing = "the container loads variables from Secret " + from.text("secretRef", "name")
		return
	}
	configMap, why := p.one("ConfigMap", name)
	if why != "" {
		c.missing = "the container loads variables from ConfigMap " + name + ", " + why
		return
	}
	for _, f := range configMap.pairs("data") {
		c.env.set(setting{name: from.text("prefix") + f.key.value, value: f.value.value, place: f.key.Place})
	}
}

// env adds one variable: a value with its $(NAME) references, or what valueFrom says of it.
func (p pod) env(e *node, c *container) {
	name, value := e.get("name"), e.get("value")
	if name == nil {
		return
	}
	v := setting{name: name.value, place: name.Place}
	if from := e.get("valueFrom"); from != nil {
		v.value, v.unknown = p.valueFrom(from)
	} else if value != nil && !value.null {
		v.place = value.Place
		v.value, v.unknown = expandReferences(value.value, c.env)
	}
	c.env.set(v)
}

// valueFrom returns the value a reference stands for, or why nobody can know.
func (p pod) valueFrom(from *node) (value, unknown string) {
	if field := from.text("fieldRef", "fieldPath"); field != "" {
		return p.fieldRef(field)
	}
	if name := from.text("configMapKeyRef", "name"); name != "" {
		key := from.text("configMapKeyRef", "key")
		configMap, _ := p.one("ConfigMap", name)
		if found := configMap.get("data", key); found != nil {
			return found.value, ""
		}
		return "", fmt.Sprintf("the value comes from key %s of ConfigMap %s", key, name)
	}
	if name := from.text("secretKeyRef", "name"); name != "" {
		return "", "the value comes from Secret " + name
	}
	return "", "the value is known only in the running container"
}

// fieldRef returns a field of the pod that a variable may hold. With one that is not known comes the end of a name that may stand in
// for it where a host is wanted, so that the hosts of pods differ.
func (p pod) fieldRef(field string) (value, unknown string) {
	namespace := p.namespace()
	switch {
	case field == "metadata.name" && !p.random, field == podNameLabel && p.ordinal >= 0:
		return p.name, ""
	case field == "metadata.namespace" && namespace != "":
		return namespace, ""
	case field == podIndex && p.ordinal >= 0:
		return strconv.Itoa(p.ordinal), ""
	}
	return "-" + p.name, "the value comes from " + field + " of the running pod"
}

// reference is $$, which stands for one dollar, or $(NAME).
var reference = text.LazyRegexp(`\$\$|\$\([^)]*\)`)

// expandReferences replaces $(NAME) by variables defined before; $$(NAME) stays as $(NAME), and so does an undefined one.
func expandReferences(text string, env settings) (value, unknown string) {
	var h holes
	return h.fill(reference().ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		}
		if v := env.get(match[len("$(") : len(match)-1]); v.name != "" {
			return h.add(v)
		}
		return match
	}))
}
