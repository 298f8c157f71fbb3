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

// connectionError explains why one node cannot connect to another. Each cause has its own advice.
type connectionError struct {
	cause  string // a few words for the headline of a finding
	detail string // the nodes and values involved
	why    string // the consequence; empty if the rule's text applies
	fix    string
}

func (e *connectionError) Error() string { return e.detail }

func authenticationError(fix, format string, args ...any) error {
	return &connectionError{cause: "authentication will fail", detail: fmt.Sprintf(format, args...), fix: fix}
}

// refusal returns why a controller rejects another node, or nil if it accepts the node. SCRAM users
// are looked up in state, which is nil while there is no leader.
func (n *node) refusal(client *node, state *image.Image) error {
	if n.clusterID != client.clusterID {
		return &connectionError{
			cause:  "cluster ID mismatch",
			detail: fmt.Sprintf("%s has cluster ID %s, but %s has %s", client.Title(), client.clusterID, n.Title(), n.clusterID),
			why:    "Controllers reject requests from another cluster with INCONSISTENT_CLUSTER_ID.",
			fix: fmt.Sprintf("Check that the correct disks are mounted on %s and %s. If a new node was formatted with the wrong "+
				"cluster ID, format an empty directory for it with the cluster ID of the other nodes.", client.Title(), n.Title()),
		}
	}
	if len(client.ControllerListenerNames) == 0 || len(n.ControllerListenerNames) == 0 {
		return &connectionError{
			cause:  "controller.listener.names is not set",
			detail: fmt.Sprintf("%s cannot connect to %s without a controller listener", client.Title(), n.Title()),
			fix:    "Set controller.listener.names on every node.",
		}
	}
	return n.refusedLogin(client, n.ControllerListenerName(), client.ControllerListenerName(), state)
}

// refusedLogin returns why a listener rejects a client node, or nil if it accepts the client.
// own is the name of that listener in the client's configuration.
func (n *node) refusedLogin(client *node, listener, own string, state *image.Image) error {
	asks, unknown := client.ClientProperties(own)
	answers, unknownToo := n.ClientProperties(listener)
	if speaks, expected := asks["security.protocol"], answers["security.protocol"]; speaks != expected {
		return &connectionError{
			cause:  "security protocol mismatch",
			detail: fmt.Sprintf("%s connects with %s, but %s expects %s", client.Title(), speaks, n.Title(), expected),
			fix:    fmt.Sprintf("Map listener %s to the same protocol in listener.security.protocol.map on %s and %s.", own, client.Title(), n.Title()),
		}
	}
	if !strings.HasPrefix(asks["security.protocol"], "SASL") || unknown != nil || unknownToo != nil {
		return nil //nolint:nilerr // credentials that cannot be resolved here cannot be compared
	}
	login, err := config.ParseLogin(asks["sasl.jaas.config"])
	if err != nil {
		return nil //nolint:nilerr // the login is in a JAAS file, or logins has reported the error
	}
	user, password, method := login.Options["username"], login.Options["password"], asks["sasl.mechanism"]
	shown := login.PrintableUsername()
	if m, ok := scram.Mechanisms[method]; ok {
		if state == nil {
			return authenticationError("Use a mechanism other than SCRAM for sasl.mechanism.controller.protocol.",
				"%s authenticates with %s, but SCRAM credentials are stored in the metadata log and are unavailable "+
					"until a leader is elected",
				client.Title(), method)
		}
		switch credential := state.Users[image.User{Name: user, Mechanism: m.Code}]; {
		case credential == nil:
			return authenticationError(fmt.Sprintf("Create the %s user %s, or correct the username in sasl.jaas.config on %s.", method, shown, client.Title()),
				"%s authenticates as %s user %s, which does not exist in the cluster metadata", client.Title(), method, shown)
		case !matches(credential, m, password):
			return authenticationError(fmt.Sprintf("Correct the password in sasl.jaas.config on %s.", client.Title()),
				"%s has a password for %s user %s that does not match the cluster metadata", client.Title(), method, shown)
		}
		return nil
	}
	known, err := config.ParseLogin(answers["sasl.jaas.config"])
	if err != nil || method != "PLAIN" || known.Module != login.Module || !strings.HasSuffix(known.Module, ".PlainLoginModule") {
		return nil //nolint:nilerr // only PLAIN credentials in the configuration can be compared
	}
	fix := fmt.Sprintf("Set the same user and password in sasl.jaas.config on %s and %s.", client.Title(), n.Title())
	switch right, ok := known.Options["user_"+user]; {
	case !ok:
		return authenticationError(fix, "%s authenticates as user %s, which is not defined on %s", client.Title(), shown, n.Title())
	case right != password:
		return authenticationError(fix, "%s and %s have different passwords for user %s", client.Title(), n.Title(), shown)
	}
	return nil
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
	refused, why := map[*node][]int32{}, map[*node]error{}
	most := 0
	for _, client := range s.nodes {
		for _, n := range s.nodes {
			if n == client || !n.IsBroker() || !client.IsBroker() || n.fate != Starts || client.fate != Starts {
				continue
			}
			err := n.refusedLogin(client, n.InterBrokerListenerName, client.InterBrokerListenerName, s.state)
			if err == nil {
				err = n.refusedCertificate(client, n.InterBrokerListenerName, client.InterBrokerListenerName)
			}
			if err != nil {
				refused[client] = append(refused[client], n.NodeID)
				why[client] = err
				most = max(most, len(refused[client]))
			}
		}
	}
	for _, n := range s.nodes {
		if others := refused[n]; len(others) > 0 && len(others) == most {
			listener := "listener.name." + strings.ToLower(n.InterBrokerListenerName) + "."
			method, _ := n.Text("sasl.mechanism.inter.broker.protocol")
			place := n.Place(listener+strings.ToLower(method)+".sasl.jaas.config", listener+"sasl.jaas.config", "sasl.jaas.config", "inter.broker.listener.name")
			s.find(because(LoginRefused, place, n.Title()+" cannot replicate from "+text.Nodes("broker", others), why[n]))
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
		n.situation.skip("the SASL credentials of "+n.Title(), "the credentials are in the JAAS file that KAFKA_OPTS points to")
	case !given:
		f := noLogin.At(n.Place("listener.security.protocol.map", "listeners"), "listener %s has no JAAS configuration for SASL mechanism %s", listener, method)
		f.Key = key
		f.Fix = "Set " + key + ". If KAFKA_OPTS points Kafka to a JAAS file, run kraftctl with the same KAFKA_OPTS."
		n.ends(f, fmt.Sprintf("Could not find a 'KafkaServer' or '%s.KafkaServer' entry in the JAAS configuration. System property 'java.security.auth.login.config' is not set",
			strings.ToLower(listener)))
	case err != nil:
		f := noLogin.At(n.Place(key), "cannot parse %s", key).WithEvidence(err.Error())
		f.Key = key
		f.Fix = `Write the JAAS entry as MODULE required username="..." password="..."; including the semicolon. ` +
			`Escape quotation marks in a value as \".`
		n.ends(f, err.Error())
	}
}

var (
	noLogin = finding.Register(finding.Rule{
		Slug: "login-missing", Severity: finding.Error,
		What: "A SASL listener has no valid JAAS configuration, either in the configuration file or in the file " +
			"named by java.security.auth.login.config.",
		Why: "The node will fail to start.",
		Fix: "Set listener.name.NAME.MECHANISM.sasl.jaas.config. If KAFKA_OPTS points Kafka to a JAAS file, run " +
			"kraftctl with the same KAFKA_OPTS.",
	})
	// LoginRefused is the rule for brokers that do not let each other in.
	LoginRefused = finding.Register(finding.Rule{
		Slug: "broker-login-refused", Severity: finding.Error,
		What: "A broker cannot authenticate to other brokers on the inter-broker listener.",
		Why:  "The broker serves clients, but its replicas fall behind and the partitions become under-replicated.",
		Fix: "Configure the same credentials for the inter-broker listener on all brokers, then restart the " +
			"brokers that you changed.",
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
			f := notAuthorized.At(server.Place("super.users", "authorizer.class.name"), "the authorizer on %s will deny requests from %s (principal %s)",
				server.Title(), client.Title(), user)
			if server == client {
				f.Message = fmt.Sprintf("the authorizer on %s will deny the node's own requests (principal %s)",
					server.Title(), user)
			}
			f.Fix = fmt.Sprintf("Add %s to super.users on every node.", user)
			if user == "User:ANONYMOUS" {
				f.Fix = "Enable authentication on the controller listener (SASL, or SSL with ssl.client.auth=required), " +
					"and add the nodes' principals to super.users on every node. Alternatively, remove " +
					"authorizer.class.name. Adding User:ANONYMOUS to super.users would give every unauthenticated " +
					"client full access."
			}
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
	What: "A controller's authorizer denies requests from other nodes, because their principal is not in " +
		"super.users and no ACL grants it ClusterAction.",
	Why: "A denied controller cannot take part in elections, and a denied broker exits or never becomes ready.",
	Fix: "Add the nodes' principals to super.users on every node. If the principal is User:ANONYMOUS, first " +
		"enable authentication on the controller listener (SASL, or SSL with ssl.client.auth=required).",
})
