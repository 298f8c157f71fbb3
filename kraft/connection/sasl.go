package connection

import (
	"crypto/hmac"
	"strings"

	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

const (
	clientHandlerKey = "sasl.client.callback.handler.class"
	serverHandlerKey = "sasl.server.callback.handler.class"
)

// Kafka's login modules that take a user and a password from their options.
const (
	PlainLoginModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	ScramLoginModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
)

// LoginKey returns the only key from which a node reads the JAAS entry for a mechanism of a listener,
// as a server and as a client. Kafka ignores shorter keys (JaasContext.loadServerContext).
func LoginKey(listener, mechanism string) string {
	return mechanismPrefix(listener, mechanism) + "sasl.jaas.config"
}

func mechanismPrefix(listener, mechanism string) string {
	return config.ListenerPrefix(listener) + strings.ToLower(mechanism) + "."
}

// A Login identifies the JAAS entry for one SASL mechanism of one listener.
type Login struct{ Listener, Mechanism string }

// Key returns the key that holds the entry, unless it is in a JAAS file.
func (l Login) Key() string { return LoginKey(l.Listener, l.Mechanism) }

// RequiredLogins returns the JAAS entries without which a node exits at start-up: one for each enabled
// mechanism of each SASL listener, and one for the mechanism with which the node authenticates to
// controllers. It omits the entries that depend on an unknown value.
func RequiredLogins(n *config.Node) []Login {
	var logins []Login
	for _, listener := range n.UsedListenerNames() {
		for _, mechanism := range n.SASLMechanisms(listener) {
			logins = append(logins, Login{Listener: listener, Mechanism: mechanism})
		}
	}
	return logins
}

// A login is what an end's configuration has for one SASL mechanism.
type login struct {
	key          string
	isSet        bool
	hasReference bool
	entry        *config.Login // nil unless the key is set and can be parsed
	handlerKey   string        // the key that delegates authentication to a plugin, or ""
}

// readLogins parses the inline JAAS entries of an end. handlerKey is the unprefixed key of the callback
// handler for the end's role.
func readLogins(e *End, mechanisms []string, handlerKey string) map[string]login {
	logins := map[string]login{}
	for _, mechanism := range mechanisms {
		l := login{key: LoginKey(e.Listener, mechanism)}

		var value string
		value, l.isSet = e.Node.ExplicitValue(l.key)
		l.hasReference = config.HasReference(value)
		if entry, err := config.ParseLogin(value); err == nil {
			l.entry = entry
		}

		for _, key := range []string{e.key(handlerKey), mechanismPrefix(e.Listener, mechanism) + handlerKey} {
			if e.Node.IsSet(key) {
				l.handlerKey = key
			}
		}
		logins[mechanism] = l
	}
	return logins
}

// Username returns the user as which the client authenticates with PLAIN or SCRAM, or "" if it is
// unknown. It is safe to print. Other mechanisms get the user from a ticket or a token.
func (c *Client) Username() string {
	l := c.logins[c.Mechanism.Value]
	if !usesPassword(c.Mechanism.Value) || !l.hasOwnCredentials() || config.HasReference(l.entry.Options["username"]) {
		return ""
	}
	return l.entry.PrintableUsername()
}

func usesPassword(mechanism string) bool { return mechanism == "PLAIN" || IsSCRAM(mechanism) }

// IsSCRAM reports whether a SASL mechanism is one of Kafka's SCRAM mechanisms.
func IsSCRAM(mechanism string) bool {
	_, isSCRAM := scram.Mechanisms[mechanism]
	return isSCRAM
}

// hasOwnCredentials reports whether a client takes its user and password from the options of the entry.
func (l login) hasOwnCredentials() bool {
	if l.entry == nil || l.handlerKey != "" {
		return false
	}
	return l.entry.Module == PlainLoginModule || l.entry.Module == ScramLoginModule
}

// checkSASL checks the mechanism, the JAAS entries and the credentials.
func (r *Result) checkSASL(metadata *image.Image) {
	client := r.Client
	server := r.Server
	mechanism := client.Mechanism.Value

	switch {
	case mechanism == "":
		r.doubt(StepMechanism, UnknownValue, &client.End, client.Mechanism.Key)
		return
	case r.Kind == BetweenVoters && IsSCRAM(mechanism) && server.logins[mechanism].handlerKey == "":
		// Enabling the mechanism would not help, so this reason comes first.
		r.fail(StepMechanism, SCRAMWithoutLeader, &client.End, client.Mechanism.Key)
		return
	case server.Mechanisms.IsUnknown:
		r.doubt(StepMechanism, UnknownValue, &server.End, server.Mechanisms.Key)
		return
	}
	if _, isEnabled := server.logins[mechanism]; !isEnabled {
		r.fail(StepMechanism, MechanismNotEnabled, &client.End, client.Mechanism.Key)
		return
	}

	r.checkLogin(&client.End, mechanism)
	if r.Failure == nil {
		r.checkLogin(&server.End, mechanism)
	}
	if r.Failure == nil {
		r.checkCredentials(mechanism, metadata)
	}
}

// LookUpSCRAMUser performs only the credentials step, for a client that uses SCRAM and whose server is
// unknown. The client's own settings stand for those of the server.
func LookUpSCRAMUser(client *Client, metadata *image.Image) Result {
	r := Result{Client: client, Server: NewServer(client.Node, client.Listener)}
	r.checkCredentials(client.Mechanism.Value, metadata)
	return r
}

// checkLogin checks that an end has a JAAS entry for a mechanism.
func (r *Result) checkLogin(e *End, mechanism string) {
	switch l := e.logins[mechanism]; {
	case l.entry != nil:
	case l.hasReference:
		r.doubt(StepLogin, UnknownValue, e, l.key)
	case l.isSet:
		r.fail(StepLogin, LoginInvalid, e, l.key)
	case e.JAASFile == Missing:
		r.fail(StepLogin, LoginMissing, e, l.key)
	default:
		r.doubt(StepLogin, LoginMissing, e, l.key)
	}
}

// checkCredentials compares the client's user and password with those that the server knows.
func (r *Result) checkCredentials(mechanism string, metadata *image.Image) {
	client := &r.Client.End
	offered := client.logins[mechanism]
	expected := r.Server.logins[mechanism]

	switch {
	case !usesPassword(mechanism):
		r.doubt(StepCredentials, ExternalProvider, client, offered.key)
	case expected.handlerKey != "":
		r.doubt(StepCredentials, UsesPlugin, &r.Server.End, expected.handlerKey)
	case offered.handlerKey != "":
		r.doubt(StepCredentials, UsesPlugin, client, offered.handlerKey)
	case offered.entry == nil:
		// checkLogin has recorded the doubt.
	case !offered.hasOwnCredentials():
		r.doubt(StepCredentials, UsesPlugin, client, offered.key)
	case offered.entry.Options["username"] == "" || offered.entry.Options["password"] == "":
		r.fail(StepCredentials, CredentialsMissing, client, offered.key)
	case config.HasReference(offered.entry.Options["username"]):
		r.doubt(StepCredentials, UnknownValue, client, offered.key)
	case IsSCRAM(mechanism):
		r.checkSCRAM(offered, scram.Mechanisms[mechanism], metadata)
	case expected.entry != nil:
		r.checkPLAIN(offered, expected)
	}
}

// checkPLAIN compares a client's entry with the user_NAME options of the server's entry
// (PlainServerCallbackHandler).
func (r *Result) checkPLAIN(offered, expected login) {
	client := &r.Client.End
	server := &r.Server.End
	password := offered.entry.Options["password"]
	expectedPassword, isDefined := expected.entry.Options["user_"+offered.entry.Options["username"]]

	switch {
	case expected.entry.Module == ScramLoginModule:
		r.fail(StepCredentials, WrongLoginModule, server, expected.key)
	case expected.entry.Module != PlainLoginModule:
		r.doubt(StepCredentials, UsesPlugin, server, expected.key)
	case !isDefined && !hasUnknownOption(expected.entry):
		r.fail(StepCredentials, UnknownUser, server, expected.key)
	case !isDefined || config.HasReference(expectedPassword):
		r.doubt(StepCredentials, UnknownValue, server, expected.key)
	case config.HasReference(password):
		r.doubt(StepCredentials, UnknownValue, client, offered.key)
	case password != expectedPassword:
		r.fail(StepCredentials, WrongPassword, client, offered.key)
	}
}

// hasUnknownOption reports whether the name of one of the entry's options has a reference.
func hasUnknownOption(entry *config.Login) bool {
	for name := range entry.Options {
		if config.HasReference(name) {
			return true
		}
	}
	return false
}

// checkSCRAM compares a client's entry with the credentials in the metadata.
func (r *Result) checkSCRAM(offered login, mechanism scram.Mechanism, metadata *image.Image) {
	client := &r.Client.End
	if metadata == nil {
		r.doubt(StepCredentials, NeedsMetadata, client, offered.key)
		return
	}

	password := offered.entry.Options["password"]
	credential := metadata.Users[image.User{Name: offered.entry.Options["username"], Mechanism: mechanism.Code}]
	switch {
	case credential == nil:
		r.fail(StepCredentials, UnknownUser, client, offered.key)
	case config.HasReference(password):
		r.doubt(StepCredentials, UnknownValue, client, offered.key)
	case isWrongPassword(credential, mechanism, password):
		r.fail(StepCredentials, WrongPassword, client, offered.key)
	}
}

// maxSCRAMIterations is far above the 16384 that Kafka allows. It keeps a forged log from
// costing minutes of processor time.
const maxSCRAMIterations = 1 << 17

// isWrongPassword reports whether a password certainly does not match a SCRAM credential.
func isWrongPassword(credential *image.Credential, mechanism scram.Mechanism, password string) bool {
	// SCRAM may normalize a password with characters beyond printable ASCII before hashing it.
	mayNeedNormalization := strings.ContainsFunc(password, func(r rune) bool { return r > '~' })
	hasUnusableIterations := credential.Iterations < 1 || credential.Iterations > maxSCRAMIterations
	if hasUnusableIterations || mayNeedNormalization {
		return false
	}
	salted, err := mechanism.Salted(password, credential.Salt, int(credential.Iterations))
	if err != nil {
		return false
	}
	storedKey, _ := mechanism.Keys(salted)
	return !hmac.Equal(storedKey, credential.StoredKey)
}
