package forecast

import (
	"crypto/hmac"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// refusal returns why a controller does not let another node in; "" when it does. The users of SCRAM are those in the given state; nil while no
// controller leads, when nobody knows them.
func (n *node) refusal(client *node, state *image.Image) string {
	if n.clusterID != client.clusterID {
		return fmt.Sprintf("it belongs to cluster %s, and %s to %s", client.clusterID, n.Title(), n.clusterID)
	}
	if len(client.ControllerListenerNames) == 0 || len(n.ControllerListenerNames) == 0 {
		return "it has no controller.listener.names"
	}
	return n.refusedLogin(client, n.ControllerListenerName(), client.ControllerListenerName(), state)
}

// refusedLogin returns why a listener of a node does not let another node in, which has settings for it under its own name; "" when it does.
func (n *node) refusedLogin(client *node, listener, own string, state *image.Image) string {
	asks, unknown := client.ClientProperties(own)
	answers, unknownToo := n.ClientProperties(listener)
	if speaks, expected := asks["security.protocol"], answers["security.protocol"]; speaks != expected {
		return fmt.Sprintf("it connects with %s, and %s expects %s", speaks, n.Title(), expected)
	}
	if !strings.HasPrefix(asks["security.protocol"], "SASL") || unknown != nil || unknownToo != nil {
		return ""
	}
	login, err := config.ParseLogin(asks["sasl.jaas.config"])
	if err != nil {
		return "" // the login is in a file of Java's, or logins has said what is wrong
	}
	user, password, method := login.Options["username"], login.Options["password"], asks["sasl.mechanism"]
	shown := login.PrintableUsername()
	if m, ok := scram.Mechanisms[method]; ok {
		if state == nil {
			return fmt.Sprintf("it logs in with %s, whose users are in the metadata log, and that can be read only when a controller leads", method)
		}
		switch credential := state.Users[image.User{Name: user, Mechanism: m.Code}]; {
		case credential == nil:
			return fmt.Sprintf("it logs in as the user %s of %s, and there is none in the metadata", shown, method)
		case !matches(credential, m, password):
			return fmt.Sprintf("it logs in as the user %s of %s with another password than the cluster has", shown, method)
		}
		return ""
	}
	known, err := config.ParseLogin(answers["sasl.jaas.config"])
	if err != nil || method != "PLAIN" || known.Module != login.Module || !strings.HasSuffix(known.Module, ".PlainLoginModule") {
		return ""
	}
	switch right, ok := known.Options["user_"+user]; {
	case !ok:
		return fmt.Sprintf("it logs in as the user %s, whom %s does not know", shown, n.Title())
	case right != password:
		return fmt.Sprintf("it logs in as the user %s with another password than %s has", shown, n.Title())
	}
	return ""
}

// mostIterations is far above the 16384 that Kafka allows, and keeps a log that was made up from taking minutes.
const mostIterations = 1 << 17

// matches reports whether a password is that of a SCRAM user. One that may have to be normalized is taken for it.
func matches(c *image.Credential, m scram.Mechanism, password string) bool {
	if c.Iterations < 1 || c.Iterations > mostIterations || strings.ContainsFunc(password, func(r rune) bool { return r > '~' }) {
		return true
	}
	salted, err := m.Salted(password, c.Salt, int(c.Iterations))
	if err != nil {
		return true
	}
	stored, _ := m.Keys(salted)
	return hmac.Equal(stored, c.StoredKey)
}

// Strangers finds brokers whose logins other brokers refuse, by their configurations and the users in the state of the cluster. They serve their
// clients, and copy nothing.
func Strangers(brokers []Start, state *image.Image) []finding.Finding {
	s := newSituation(Facts{Nodes: brokers, Running: state})
	s.strangers()
	return s.findings
}

// strangers blames the broker whom most others refuse: with a password that was changed in one file only, it refuses all of them, too.
func (s *situation) strangers() {
	refused, why := map[*node][]string{}, map[*node]string{}
	most := 0
	for _, client := range s.nodes {
		for _, n := range s.nodes {
			if n == client || !n.IsBroker() || !client.IsBroker() || n.fate != Starts || client.fate != Starts {
				continue
			}
			because := n.refusedLogin(client, n.InterBrokerListenerName, client.InterBrokerListenerName, s.state)
			if err := n.refusedCertificate(client, n.InterBrokerListenerName, client.InterBrokerListenerName); because == "" && err != nil {
				because = err.Error()
			}
			if because != "" {
				refused[client], why[client] = append(refused[client], n.Title()), because
				most = max(most, len(refused[client]))
			}
		}
	}
	for _, n := range s.nodes {
		if others := refused[n]; len(others) > 0 && len(others) == most {
			listener := "listener.name." + strings.ToLower(n.InterBrokerListenerName) + "."
			method, _ := n.Text("sasl.mechanism.inter.broker.protocol")
			place := n.Place(listener+strings.ToLower(method)+".sasl.jaas.config", listener+"sasl.jaas.config", "sasl.jaas.config", "inter.broker.listener.name")
			s.find(LoginRefused.At(place, "%s copies nothing from %s, which refuse its login: %s", n.Title(), text.And(others), why[n]))
		}
	}
}

func (n *node) logins() {
	for _, l := range n.Listeners {
		if !strings.HasPrefix(l.Protocol, "SASL") {
			continue
		}
		prefix := "listener.name." + strings.ToLower(l.Name) + "."
		methods := n.List("sasl.enabled.mechanisms")
		if own, ok := n.Given(prefix + "sasl.enabled.mechanisms"); ok {
			methods = strings.Split(own, ",")
		}
		for _, method := range methods {
			n.login(l.Name, strings.TrimSpace(method), prefix)
		}
	}
}

// login checks the login of a listener for one mechanism.
func (n *node) login(listener, method, prefix string) {
	key := prefix + strings.ToLower(method) + ".sasl.jaas.config"
	text, given := n.Given(key)
	switch _, err := config.ParseLogin(text); {
	case !given && n.situation.JavaLogin:
		n.situation.skip("the logins of "+n.Title(), "they are in a login file of Java's, which KAFKA_OPTS names")
	case !given:
		f := noLogin.At(n.Place("listener.security.protocol.map", "listeners"), "listener %s asks for a login by %s, and %s is not set", listener, method, key)
		f.Key = key
		n.ends(f, fmt.Sprintf("Could not find a 'KafkaServer' or '%s.KafkaServer' entry in the JAAS configuration. System property 'java.security.auth.login.config' is not set",
			strings.ToLower(listener)))
	case err != nil:
		f := noLogin.At(n.Place(key), "Kafka cannot read this login: %v", err)
		f.Key, f.Why = key, "The node does not start."
		f.Fix = `Write it as MODULE required username="…" password="…"; with the semicolon, and \" for a quotation mark in a value.`
		n.ends(f, err.Error())
	}
}

var (
	noLogin = finding.Register(finding.Rule{
		Slug: "login-missing", Severity: finding.Error,
		What: "A listener with SASL has no login module: neither the configuration nor a file of Java's (java.security.auth.login.config) names one.",
		Why:  "The node does not start.",
		Fix:  "Set listener.name.NAME.MECHANISM.sasl.jaas.config. If KAFKA_OPTS names a login file, run this with the same KAFKA_OPTS.",
	})
	// LoginRefused is the rule for brokers that do not let each other in.
	LoginRefused = finding.Register(finding.Rule{
		Slug: "broker-login-refused", Severity: finding.Error,
		What: "Brokers refuse the login of another broker: its user or password is not the one that they know.",
		Why:  "The broker answers, and its replicas fall behind: the partitions have fewer copies than they should.",
		Fix:  "Give all brokers the same credentials for inter.broker.listener.name, and restart those that change.",
	})
)

// authorize finds nodes whose requests the authorizer of a controller denies. Their process ends, but for one that is the controller itself.
func (s *situation) authorize() {
	for _, server := range s.nodes {
		for _, client := range s.nodes {
			if !server.votes(server) || !client.runs() || len(client.ControllerListenerNames) == 0 {
				continue
			}
			user := server.denies(client)
			if user == "" || server == client && !client.IsBroker() {
				continue
			}
			f := notAuthorized.At(server.Place("super.users", "authorizer.class.name"), "the authorizer of %s denies %s, the user of %s", server.Title(), user, client.Title())
			if f.Key = "super.users"; server == client || client.votes(server) {
				client.waits(f)
			} else {
				client.ends(f, "Received cluster authorization error in response")
			}
		}
	}
}

// denies returns the user as which a node comes to a controller, when the authorizer there allows that user no ClusterAction; "" when it
// does, or nobody knows (org.apache.kafka.metadata.authorizer.StandardAuthorizerData.authorize).
func (n *node) denies(client *node) (user string) {
	if class, _ := n.Text("authorizer.class.name"); !strings.HasSuffix(class, ".StandardAuthorizer") || n.IsSet("principal.builder.class") || n.Unresolved("super.users") {
		return ""
	}
	user = "User:ANONYMOUS"
	switch asks, err := client.ClientProperties(client.ControllerListenerName()); {
	case err != nil:
		return ""
	case asks["security.protocol"] == "SSL":
		user = n.certified(client)
	case strings.HasPrefix(asks["security.protocol"], "SASL"):
		login, err := config.ParseLogin(asks["sasl.jaas.config"])
		if err != nil || login.Options["username"] == "" {
			return ""
		}
		user = "User:" + login.PrintableUsername()
	}
	if user == "" {
		return ""
	}
	supers, _ := n.Given("super.users")
	if slices.ContainsFunc(strings.Split(supers, ";"), func(one string) bool { return strings.TrimSpace(one) == user }) {
		return ""
	}
	rules := 0
	if n.state != nil {
		for _, rule := range n.state.ACLs {
			if rule.ResourceType != "CLUSTER" || rule.PatternType != "LITERAL" {
				continue
			}
			rules++
			if rule.Permission == "ALLOW" && (rule.Operation == "ALL" || rule.Operation == "CLUSTER_ACTION") && (rule.Principal == user || rule.Principal == "User:*") {
				return ""
			}
		}
	}
	if everyone, _ := n.Given("allow.everyone.if.no.acl.found"); rules == 0 && strings.EqualFold(everyone, "true") {
		return ""
	}
	return user
}

var notAuthorized = finding.Register(finding.Rule{
	Slug: "not-authorized", Severity: finding.Error,
	What: "The authorizer of a controller does not let other nodes in: their user is not in super.users, and no ACL allows it ClusterAction.",
	Why:  "Controllers elect no leader, and brokers stop or never get ready.",
	Fix: "Add the user of the nodes to super.users in every configuration. Nodes that do not log in are User:ANONYMOUS, and so is everybody else: " +
		"give the nodes a login first, or take out authorizer.class.name. With SSL, a node has a user only where ssl.client.auth is required.",
})
