package start

import (
	"cmp"
	"crypto/hmac"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// authenticationFailure returns why the server of a link rejects the client's security
// protocol or credentials. It returns nil if the server accepts them, or if that cannot be
// determined. metadata is nil while there is no leader.
func authenticationFailure(p *check.Pass, l Link, metadata *image.Image) *check.ConnectionFailure {
	clientSettings, _, clientErr := l.client.ClientProperties(l.clientListener)
	serverSettings, _, serverErr := l.server.ClientProperties(l.serverListener)

	protocol := clientSettings["security.protocol"]
	expected := serverSettings["security.protocol"]
	if protocol == "" || expected == "" {
		return nil // the listener is not defined, which the linter reports
	}
	if protocol != expected {
		return &check.ConnectionFailure{
			Cause: "security protocol mismatch",
			Detail: fmt.Sprintf("%s connects with %s, but %s expects %s",
				l.client.Title(), protocol, l.server.Title(), expected),
			Fix: fmt.Sprintf("Map listener %s to the same protocol in listener.security.protocol.map on %s and %s.",
				l.clientListener, l.client.Title(), l.server.Title()),
		}
	}
	if !strings.HasPrefix(protocol, "SASL") {
		return nil
	}

	subject := "the SASL credentials of " + l.client.Title()
	if err := cmp.Or(clientErr, serverErr); err != nil {
		p.Skip(subject, err.Error())
		return nil
	}
	mechanism := clientSettings["sasl.mechanism"]
	if key := callbackHandlerKey(l, mechanism); key != "" {
		p.Skip(subject, "kraftctl cannot run the plugin in "+key)
		return nil
	}
	login, err := config.ParseLogin(clientSettings["sasl.jaas.config"])
	if err != nil {
		return nil // the login is in a JAAS file, or checkJAAS has reported the error
	}

	if _, isSCRAM := scram.Mechanisms[mechanism]; isSCRAM {
		return scramFailure(l.client, login, mechanism, metadata)
	}
	if mechanism == "PLAIN" {
		return plainFailure(l, login, serverSettings["sasl.jaas.config"])
	}
	return nil
}

// callbackHandlerKey returns the setting with which either end of a link delegates
// authentication to a plugin, or "". The credentials are then not in the JAAS entry.
func callbackHandlerKey(l Link, mechanism string) string {
	firstSetKey := func(n *check.Node, listener, name string) string {
		keys := []string{mechanismPrefix(listener, mechanism) + name, config.ListenerPrefix(listener) + name, name}
		for _, key := range keys {
			if n.IsSet(key) {
				return key
			}
		}
		return ""
	}
	return cmp.Or(
		firstSetKey(l.server, l.serverListener, "sasl.server.callback.handler.class"),
		firstSetKey(l.client, l.clientListener, "sasl.client.callback.handler.class"),
	)
}

// mechanismPrefix returns the prefix of the settings for one SASL mechanism of a listener.
func mechanismPrefix(listener, mechanism string) string {
	return config.ListenerPrefix(listener) + strings.ToLower(mechanism) + "."
}

func rejectedCredentials(detail, fix string) *check.ConnectionFailure {
	return &check.ConnectionFailure{Cause: "authentication will fail", Detail: detail, Fix: fix}
}

// scramFailure checks a client's SCRAM login against the credentials in metadata, which is
// nil while there is no leader.
func scramFailure(
	client *check.Node, login *config.Login, mechanismName string, metadata *image.Image,
) *check.ConnectionFailure {
	if metadata == nil {
		return rejectedCredentials(
			fmt.Sprintf("%s authenticates with %s, but SCRAM credentials are stored in the metadata log and are "+
				"unavailable until a leader is elected", client.Title(), mechanismName),
			"Use a mechanism other than SCRAM for sasl.mechanism.controller.protocol.")
	}

	mechanism := scram.Mechanisms[mechanismName]
	user := login.PrintableUsername()
	credential := metadata.Users[image.User{Name: login.Options["username"], Mechanism: mechanism.Code}]
	if credential == nil {
		return rejectedCredentials(
			fmt.Sprintf("%s authenticates as %s user %s, which does not exist in the cluster metadata",
				client.Title(), mechanismName, user),
			fmt.Sprintf("Create the %s user %s, or correct the username in sasl.jaas.config on %s.",
				mechanismName, user, client.Title()))
	}
	if isWrongPassword(credential, mechanism, login.Options["password"]) {
		return rejectedCredentials(
			fmt.Sprintf("%s has a password for %s user %s that does not match the cluster metadata",
				client.Title(), mechanismName, user),
			fmt.Sprintf("Correct the password in sasl.jaas.config on %s.", client.Title()))
	}
	return nil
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

// plainFailure checks a client's PLAIN login against the user_NAME options in the server's
// JAAS entry.
func plainFailure(l Link, login *config.Login, serverEntry string) *check.ConnectionFailure {
	serverLogin, err := config.ParseLogin(serverEntry)
	if err != nil {
		return nil // the entry is in a JAAS file, or checkJAAS has reported the error
	}
	if serverLogin.Module != login.Module || !strings.HasSuffix(login.Module, ".PlainLoginModule") {
		return nil // only the users of Kafka's own module are listed in the entry
	}

	client := l.client.Title()
	server := l.server.Title()
	user := login.PrintableUsername()
	fix := fmt.Sprintf("Set the same user and password in sasl.jaas.config on %s and %s.", client, server)
	if l.client == l.server {
		fix = fmt.Sprintf("In sasl.jaas.config on %s, set the options password and user_%s to the same value.",
			client, user)
	}

	password, isDefined := serverLogin.Options["user_"+login.Options["username"]]
	var detail string
	switch {
	case !isDefined:
		detail = fmt.Sprintf("%s authenticates as user %s, which is not defined on %s", client, user, server)
	case password == login.Options["password"]:
		return nil
	case l.client == l.server:
		detail = fmt.Sprintf("the options password and user_%s differ in the JAAS entry of %s", user, client)
	default:
		detail = fmt.Sprintf("%s and %s have different passwords for user %s", client, server, user)
	}
	return rejectedCredentials(detail, fix)
}
