package network

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

var cannotListen = finding.Register(finding.Rule{
	Slug:     "listener-cannot-bind",
	Severity: finding.Error,
	What: "A node cannot use an address in listeners. The port is in use, the address does not belong to this " +
		"machine, or the host name resolves to a loopback address.",
	Why: "The node exits when it tries to bind the port. With a loopback address, the node starts but " +
		"other machines cannot connect to it.",
	Fix: "If the port is in use, stop the process that is using it or choose another port.\nIf the host is " +
		"wrong, write the listener as NAME://:PORT to bind to all interfaces, and put the address that " +
		"clients use in advertised.listeners.",
})

// PortConflictsCheck predicts an exit if a node listens on the same address as an earlier
// node in p.Nodes. All of these nodes are taken to run on this machine, which has their disks.
var PortConflictsCheck = &check.Check{
	Subject:  "the ports",
	Needs:    facts.KindConfig,
	EachNode: checkPortConflicts,
}

// ListenersCheck predicts whether a node can resolve its advertised host name and bind its
// listeners on this machine.
var ListenersCheck = &check.Check{
	Subject:  "the listeners",
	Rules:    []*finding.Rule{cannotListen},
	Needs:    facts.KindConfig | facts.KindNetwork,
	Wants:    facts.KindMetadataLog,
	EachNode: checkListeners,
}

// The errors that Java reports when it cannot bind to an address.
const (
	addressInUse      = "Address already in use"
	addressNotLocal   = "Cannot assign requested address"
	addressUnresolved = "Unresolved address"
)

// bindErrorMessage returns the error that Kafka logs if it cannot bind to a listener's
// address.
func bindErrorMessage(listener config.Endpoint, javaError string) string {
	address := kafka.Server(cmp.Or(listener.Host, "0.0.0.0"), listener.Port)
	return fmt.Sprintf("Socket server failed to bind to %s: %s.", address, javaError)
}

func checkPortConflicts(p *check.Pass, n *check.Node) {
	position := slices.Index(p.Nodes, n)
	if position < 0 {
		return // the node is already running
	}

	assumeCurrentConfigs(p, n, "listeners")
	listeners := n.Effective.Listeners()
	earlierNodes := p.Nodes[:position]
	for _, earlier := range earlierNodes {
		index := slices.IndexFunc(listeners, func(l config.Endpoint) bool { return bindsTo(earlier, l) })
		if index < 0 || earlier.Exits() {
			continue
		}
		listener := listeners[index]
		f := rules.PortConflict.Finding(n.Place("listeners"), "%s and %s both listen on port %d",
			earlier.Title(), n.Title(), listener.Port)
		p.Exit(n, attributeListener(p, n, f, listener), bindErrorMessage(listener, addressInUse))
	}
}

// attributeListener makes a finding about a listener point to the dynamic config that sets
// the listener's address. It returns f unchanged if the address is the one in the file.
func attributeListener(p *check.Pass, n *check.Node, f finding.Finding, listener config.Endpoint) finding.Finding {
	if slices.Contains(n.Listeners, listener) {
		return f
	}

	if hasListenerInFile(n, listener.Name) {
		// The file has the listener at another address, so this address comes from the broker's
		// snapshot. It applies at the next start even if the dynamic config is changed now.
		f.Fix = finding.Fixf("Make sure that the broker can listen on %s for one more start, because it will load "+
			"that address from its metadata snapshot.", listener.HostPort)
		if _, isDynamic := n.Effective.Applied["listeners"]; isDynamic {
			f.Fix = f.Fix.Casef("To move listener %s to another address after that start", listener.Name).
				Then(advice.ChangeDynamicConfigFix(p, n, "listeners", ""))
		}
	} else {
		// Only the dynamic config has the listener, so the value in the file removes it.
		inFile, _ := n.Text("listeners")
		f = f.WithEvidence("the configuration file has listeners=" + advice.ShownValue("listeners", inFile))
		f.Fix = finding.Fixf("Make sure that the broker can listen on %s.", listener.HostPort).
			Casef("If you do not need listener %s", listener.Name).
			Then(advice.ChangeDynamicConfigFix(p, n, "listeners", inFile))
	}
	f = advice.AttributeToDynamicConfig(n, f, "listeners")

	// A node that is needed for the quorum cannot wait for a change of the metadata.
	if n.IsController() {
		f = f.WithEvidence("a dynamic config can be changed only while the quorum has a leader")
	}
	return f
}

// hasListenerInFile reports whether the node's configuration file defines a listener.
func hasListenerInFile(n *check.Node, name string) bool {
	return slices.ContainsFunc(n.Listeners, func(listener config.Endpoint) bool { return listener.Name == name })
}

// bindsTo reports whether one of the node's listeners occupies the address of other.
func bindsTo(n *check.Node, other config.Endpoint) bool {
	return other.Port > 0 && slices.ContainsFunc(n.Effective.Listeners(), func(own config.Endpoint) bool {
		hasWildcard := config.IsWildcard(own.Host) || config.IsWildcard(other.Host)
		sameHost := hasWildcard || strings.EqualFold(own.Host, other.Host)
		return own.Port == other.Port && sameHost
	})
}

func checkListeners(p *check.Pass, n *check.Node) {
	network := n.Facts.Network.Value

	// The machines of the other nodes may be able to resolve names that this one cannot.
	for _, id := range slices.Sorted(maps.Keys(network.UnresolvedVoters)) {
		p.Skip(fmt.Sprintf("the host name of controller %d", id), network.UnresolvedVoters[id])
	}

	// For a listener without a host, Kafka advertises the machine's host name.
	advertised := slices.Concat(n.AdvertisedListeners, n.AdvertisedControllerListeners)
	advertisesHostName := slices.ContainsFunc(advertised, func(e config.Endpoint) bool { return e.Host == "" })
	if advertisesHostName && network.HostNameError != "" {
		f := cannotListen.At(n.Place("advertised.listeners", "listeners"),
			"%s advertises this machine's host name, which cannot be resolved", n.Title())
		f = f.WithEvidence(network.HostNameError)
		f.Why = "The node will exit with an UnknownHostException."
		f.Fix = finding.Advice("Add the host name to /etc/hosts, or set a resolvable host in advertised.listeners.")
		p.Exit(n, f, "java.net.UnknownHostException")
	}

	assumeCurrentConfigs(p, n, "listeners")
	for _, listener := range n.Effective.Listeners() {
		if bind, wasProbed := network.Listeners[listener.Name]; wasProbed {
			checkBind(p, n, listener, bind)
		}
	}
}

// checkBind reports the result of trying to bind to the address of one listener.
func checkBind(p *check.Pass, n *check.Node, listener config.Endpoint, bind facts.Fact[facts.Bind]) {
	subject := fmt.Sprintf("whether %s can listen on %s", n.Title(), listener.HostPort)
	if !bind.Known() {
		p.SkipUnknown(subject, bind.Reason)
		return
	}

	result := bind.Value.Result
	if result == facts.Binds {
		return
	}
	if result == facts.BindsToLoopback {
		p.Report(attributeListener(p, n, loopbackFinding(n, listener, bind.Value.Detail), listener))
		return
	}
	failure := describeBindFailure(listener, result)
	cause := strings.ToLower(failure.javaError)

	// The disks of several nodes may be copies from machines with other addresses.
	if len(p.Nodes) > 1 && result != facts.PortInUse {
		p.Skip(subject, fmt.Sprintf(
			"this machine cannot bind to %s (%s), which is expected if %s runs on another machine",
			listener.Host, cause, n.Title()))
		return
	}

	f := cannotListen.At(n.Place("listeners"), "%s cannot listen on %s: %s", n.Title(), listener.HostPort, cause)
	f.Why = cmp.Or(failure.why, f.Why)
	f.Fix = failure.fix
	p.Exit(n, attributeListener(p, n, f, listener), bindErrorMessage(listener, failure.javaError))
}

// bindFailure holds the texts for a listener whose address cannot be bound.
type bindFailure struct {
	javaError string
	why       string // empty if the rule's text applies
	fix       finding.Fix
}

// describeBindFailure returns the texts for a result that makes the node exit.
func describeBindFailure(listener config.Endpoint, result facts.BindResult) bindFailure {
	failure := bindFailure{fix: finding.Advice(bindToAllInterfacesFix(listener))}
	switch result {
	case facts.PortInUse:
		failure.javaError = addressInUse
		failure.why = "The node will exit when it tries to bind the port."
		failure.fix = finding.Fixf("Stop the process that is using port %d, unless it is this node, or choose "+
			"another port in listeners. To find the process, run:", listener.Port).
			Run(finding.NewCommand("ss", "-ltnp", fmt.Sprintf("sport = :%d", listener.Port)))
	case facts.AddressNotLocal:
		failure.javaError = addressNotLocal
		failure.why = listener.Host + " is not an address of this machine, so the node will exit at startup."
	case facts.HostUnresolvable:
		failure.javaError = addressUnresolved
		failure.why = "The host name " + listener.Host + " cannot be resolved, so the node will exit at startup."
	}
	return failure
}

// loopbackFinding describes a listener whose host name resolves to a loopback address. This
// is an error only if the configuration lists several controllers.
func loopbackFinding(n *check.Node, listener config.Endpoint, loopbackAddress string) finding.Finding {
	f := cannotListen.At(n.Place("listeners"), "listener %s on %s binds to %s, which resolves to loopback address %s",
		listener.Name, n.Title(), listener.Host, loopbackAddress)
	f.Why = "The node will start, but connections from other machines will be refused."
	f.Fix = finding.Advice(bindToAllInterfacesFix(listener))
	if len(n.ControllerAddresses()) < 2 {
		f.Severity = finding.Warning
	}
	return f
}

func bindToAllInterfacesFix(listener config.Endpoint) string {
	return fmt.Sprintf("In listeners, use %s://:%d to bind to all interfaces. Put the address that clients use in "+
		"advertised.listeners.", listener.Name, listener.Port)
}

// assumeCurrentConfigs downgrades the check's remaining errors to warnings if a key may be
// set differently in metadata that kraftctl has not seen.
func assumeCurrentConfigs(p *check.Pass, n *check.Node, key string) {
	_, isDynamic := n.Effective.Applied[key]
	mayHaveNewerMetadata := p.IsPartial && !p.Cluster.LiveMetadata.Known()
	if isDynamic && mayHaveNewerMetadata {
		p.Assume(check.OwnCopyIsCurrent)
	}
}
