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

// route resolves a host name from the pod's point of view. It supports the forms
// [POD.]SERVICE[.NAMESPACE[.svc[.DOMAIN]]].
func (p pod) route(host string) Route {
	name, domain, hasSvcLabel := strings.Cut(host+".", ".svc.")
	labels := strings.Split(strings.TrimSuffix(name, "."), ".")
	startsWithOwnName := !p.hasRandomName && labels[0] == p.name

	// Two labels can be SERVICE.NAMESPACE or POD.SERVICE.
	isServiceName := len(labels) == 1
	if len(labels) == 2 {
		isServiceName = hasSvcLabel || labels[1] == p.namespace()
	}
	if isServiceName {
		return Route{
			Service:        p.findService(labels[0], labels[1:]),
			InOwnHostsFile: startsWithOwnName && len(labels) == 1,
		}
	}

	const maxLabels = 3 // POD.SERVICE.NAMESPACE
	podName := labels[0]
	subdomain := labels[1]
	namespace := labels[2:]

	// The pods of a StatefulSet are named SET-ORDINAL.
	dash := strings.LastIndexByte(podName, '-')
	setName := podName[:max(dash, 0)]
	ordinal, err := strconv.Atoi(podName[dash+1:])
	set, _ := p.findResource("StatefulSet", setName)
	serviceName := set.text("spec", "serviceName")
	if serviceName == "" || err != nil || len(labels) > maxLabels {
		return Route{}
	}

	if serviceName != subdomain {
		reason := fmt.Sprintf("the pods of StatefulSet %s have DNS names under %s", set.name(), serviceName)
		return Route{WhyUnresolvable: reason}
	}
	replicas := set.number(maxReplicas, "spec", "replicas")
	firstOrdinal := set.number(0, "spec", "ordinals", "start")
	if ordinal >= firstOrdinal+replicas {
		return Route{
			WhyUnresolvable: fmt.Sprintf("StatefulSet %s has only %s", set.name(), text.Count(replicas, "replica")),
		}
	}
	return Route{
		Service:        p.findService(serviceName, namespace),
		Pod:            podName,
		InOwnHostsFile: startsWithOwnName && domain != "", // the kubelet writes only the fully qualified name
	}
}

// findService returns the named Service, or nil if the files do not have it or it does not
// select pods. The namespace has one element if the host name includes a namespace, and is
// empty otherwise.
func (p pod) findService(name string, namespace []string) *Service {
	inOtherNamespace := len(namespace) > 0 && p.namespace() != "" && namespace[0] != p.namespace()
	res, _ := p.findResource("Service", name)
	selectsPods := res.get("spec", "selector") != nil && res.text("spec", "type") != "ExternalName"
	if inOtherNamespace || !selectsPods {
		return nil
	}

	service := &Service{
		Name:              name,
		Place:             res.get("spec").Place,
		Headless:          res.text("spec", "clusterIP") == "None",
		PublishesNotReady: res.text("spec", "publishNotReadyAddresses") == "true",
	}
	for _, port := range res.list("spec", "ports") {
		service.Ports = append(service.Ports, port.number(0, "port"))
	}
	return service
}
