package network

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// JAASCheck verifies that a node has each JAAS entry that it needs to start.
//
// A broker creates its listeners from the file and its own snapshot, but takes no key with
// a listener prefix from the snapshot. A dynamic JAAS entry therefore comes too late.
var JAASCheck = &check.Check{
	Subject:  "the SASL credentials",
	Rules:    []*finding.Rule{&rules.LoginMissing.Rule, &rules.LoginUnreadable.Rule},
	Needs:    facts.KindConfig,
	Wants:    facts.KindMetadataLog,
	EachNode: checkJAAS,
}

func checkJAAS(p *check.Pass, n *check.Node) {
	for _, login := range connection.RequiredLogins(n.Effective.Initial) {
		checkJAASEntry(p, n, login)
	}
}

// checkJAASEntry checks the JAAS entry for one mechanism of one listener.
func checkJAASEntry(p *check.Pass, n *check.Node, login connection.Login) {
	subject := "the SASL credentials of " + n.Title()
	key := login.Key()
	entry, isSet := n.ExplicitValue(key)
	jaasFile := peering.FindJAASFile(n)

	switch {
	case n.Unresolved(key):
		p.Skip(subject, "cannot resolve the config provider reference in "+key)

	case isSet:
		if _, err := config.ParseLogin(entry); err != nil {
			f := rules.LoginUnreadable.Finding(n.Place(key), "cannot parse %s", key).WithEvidence(err.Error())
			f.Key = key
			p.Exit(n, f, err.Error())
		}

	case jaasFile == connection.MayExist:
		p.Skip(subject, key+" is not set, so Kafka must be started with a JAAS file (java.security.auth.login.config)")

	case jaasFile == connection.Exists:
		p.Skip(subject, "the credentials are in the JAAS file that KAFKA_OPTS points to")

	default:
		f := missingJAASFinding(n, login.Listener, login.Mechanism, key)
		p.Exit(n, f, fmt.Sprintf("Could not find a 'KafkaServer' or '%s.KafkaServer' entry in the JAAS configuration. "+
			"System property 'java.security.auth.login.config' is not set", strings.ToLower(login.Listener)))
	}
}

// missingJAASFinding reports that key, the JAAS entry for a mechanism of a listener, is not set.
func missingJAASFinding(n *check.Node, listener, mechanism, key string) finding.Finding {
	f := rules.LoginMissing.Finding(n.Place("listener.security.protocol.map", "listeners"),
		"listener %s has no JAAS configuration for SASL mechanism %s", listener, mechanism)
	f.Key = key
	f.Fix = finding.Advice("Set " + key + ". If KAFKA_OPTS points Kafka to a JAAS file, " +
		"run kraftctl with the same KAFKA_OPTS.")

	// A mechanism that is only the default was not chosen, so the node has no credentials for it.
	client := connection.NewClient(n.Node, connection.ToController)
	server := connection.NewServer(n.Node, listener)
	own := connection.Connect(client, server, connection.ToController, connection.Facts{})
	isUnwantedDefault := !client.Mechanism.IsSet && key == connection.LoginKey(client.Listener, client.Mechanism.Value)
	if isUnwantedDefault && own.FailsAt(connection.StepMechanism) {
		f.Fix = finding.Lines(rules.Explain(own, *own.Failure, n.Title(), n.Title()).Fix)

		// A broker's own file does not show which mechanisms the controllers enable.
		if !n.IsController() {
			f.Fix = finding.Fixf("Set %s to a mechanism that the controllers enable, because its default is %s.",
				client.Mechanism.Key, client.Mechanism.Value)
		}
	}

	if !hasListenerInFile(n, listener) && !n.IsControllerListener(listener) {
		f.Place = n.Place()
		f = f.WithEvidence("listener "+listener+" was added by a dynamic config",
			"a dynamic JAAS config does not help, because a starting broker loads it only after creating the listener")
		f.Fix = finding.Advice("Set " + key + " in the configuration file, even if a dynamic config sets it too.")
	}
	return f
}
