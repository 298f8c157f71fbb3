package manifest

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Route describes how a host name resolves in Kubernetes. If the files do not determine
// that, Service is nil and WhyUnresolvable is empty.
type Route struct {
	Service         *Service // the Service that provides the name
	Pod             string   // the pod that the name refers to; empty for the Service's own name
	InOwnHostsFile  bool     // the name is in the pod's own hosts file
	WhyUnresolvable string   // why the name does not exist; empty if it may exist
}

// Service is a Kubernetes Service.
type Service struct {
	Name string
	finding.Place
	Headless          bool // the Service has no cluster IP, so its name resolves to the pods
	PublishesNotReady bool // publishNotReadyAddresses is set
	Ports             []int
}

// resolveVoters records how the container resolves the host of each voter.
func (c *container) resolveVoters(voters []config.Voter) {
	c.Routes = map[string]Route{}
	c.Network.UnresolvableHosts = map[string]string{}
	for _, voter := range voters {
		if c.whyUnresolvable != nil {
			c.Network.UnresolvableHosts[voter.Host] = c.whyUnresolvable(voter)
			continue
		}

		// The kubelet puts the pod's name in /etc/hosts, which takes precedence over a Service.
		host := strings.ToLower(strings.TrimSuffix(voter.Host, "."))
		isOwnName := host == c.hostname && !c.Network.Host
		if c.InPod && !isOwnName {
			c.Routes[host] = c.pod.route(host)
		}
	}
}

// dnsName is a host name of the form [POD.]SERVICE[.NAMESPACE][.svc[.DOMAIN]].
type dnsName struct {
	pod       string
	service   string
	namespace string

	hasPod       bool
	hasNamespace bool
	hasDomain    bool
}

// parseDNSName parses a host name that is used in ownNamespace. It returns false if the
// name has too many labels.
func parseDNSName(host, ownNamespace string) (name dnsName, ok bool) {
	// With a final dot, ".svc." is also found at the end of the host.
	prefix, domain, hasSvcLabel := strings.Cut(host+".", ".svc.")
	labels := strings.Split(strings.TrimSuffix(prefix, "."), ".")

	name.hasDomain = domain != ""
	switch len(labels) {
	case 1: // SERVICE
	case 2: // SERVICE.NAMESPACE or POD.SERVICE
		name.hasNamespace = hasSvcLabel || labels[1] == ownNamespace
		name.hasPod = !name.hasNamespace
	case 3: // POD.SERVICE.NAMESPACE
		name.hasPod = true
		name.hasNamespace = true
	default:
		return dnsName{}, false
	}

	if name.hasPod {
		name.pod = labels[0]
		labels = labels[1:]
	}
	name.service = labels[0]
	if name.hasNamespace {
		name.namespace = labels[1]
	}
	return name, true
}

// route resolves a host name from the pod's point of view.
func (p pod) route(host string) Route {
	name, ok := parseDNSName(host, p.namespace())
	if !ok {
		return Route{}
	}
	if name.hasPod {
		return p.routeToPod(name)
	}
	return Route{
		Service:        p.findService(name),
		InOwnHostsFile: p.isNamed(name.service) && !name.hasNamespace,
	}
}

// routeToPod resolves the name of a pod of a StatefulSet.
func (p pod) routeToPod(name dnsName) Route {
	setName, ordinal, ok := splitPodName(name.pod)
	if !ok {
		return Route{}
	}
	set, _ := p.findResource("StatefulSet", setName) // a missing set has no serviceName
	serviceName := set.text("spec", "serviceName")
	if serviceName == "" {
		return Route{}
	}
	if serviceName != name.service {
		reason := fmt.Sprintf("the pods of StatefulSet %s have DNS names under %s", set.name(), serviceName)
		return Route{WhyUnresolvable: reason}
	}

	// If the manifest has no replica count, assume the largest count that is supported.
	replicas := set.number(maxReplicas, "spec", "replicas")
	firstOrdinal := set.number(0, "spec", "ordinals", "start")
	if ordinal >= firstOrdinal+replicas {
		reason := fmt.Sprintf("StatefulSet %s has only %s", set.name(), text.Count(replicas, "replica"))
		return Route{WhyUnresolvable: reason}
	}
	return Route{
		Service:        p.findService(name),
		Pod:            name.pod,
		InOwnHostsFile: p.isNamed(name.pod) && name.hasDomain, // the kubelet writes only the fully qualified name
	}
}

// splitPodName splits the name of a StatefulSet's pod, which has the form SET-ORDINAL.
func splitPodName(name string) (set string, ordinal int, ok bool) {
	dash := strings.LastIndexByte(name, '-')
	if dash < 0 {
		return "", 0, false
	}
	ordinal, err := strconv.Atoi(name[dash+1:])
	if err != nil {
		return "", 0, false
	}
	return name[:dash], ordinal, true
}

// isNamed reports whether the pod certainly has the given name.
func (p pod) isNamed(name string) bool {
	return !p.hasRandomName && p.name == name
}

// findService returns the Service that provides a name. It returns nil if the Service is in
// another namespace, is not in the files, or does not select pods.
func (p pod) findService(name dnsName) *Service {
	inOtherNamespace := name.hasNamespace && p.namespace() != "" && name.namespace != p.namespace()
	res, _ := p.findResource("Service", name.service) // a missing Service selects no pods
	selectsPods := res.get("spec", "selector") != nil && res.text("spec", "type") != "ExternalName"
	if inOtherNamespace || !selectsPods {
		return nil
	}

	service := &Service{
		Name:              name.service,
		Place:             res.get("spec").Place,
		Headless:          res.text("spec", "clusterIP") == "None",
		PublishesNotReady: res.text("spec", "publishNotReadyAddresses") == "true",
	}
	for _, port := range res.list("spec", "ports") {
		service.Ports = append(service.Ports, port.number(0, "port"))
	}
	return service
}
