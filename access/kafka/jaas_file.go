package kafka

// This file takes the credentials of a connection from a JAAS file, as Kafka would.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// JAASFileProperty is the Java system property that names the JAAS file.
const JAASFileProperty = "java.security.auth.login.config"

// kerberosModule is the login module for GSSAPI.
const kerberosModule = "com.sun.security.auth.module.Krb5LoginModule"

const (
	jaasKey = "sasl.jaas.config"

	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
	oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
)

// supportedMechanisms are the SASL mechanisms with which kraftctl can authenticate.
var supportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"}

// clientMechanism returns sasl.mechanism from the properties of a client, or Kafka's default.
func clientMechanism(properties map[string]string) string {
	return cmp.Or(properties["sasl.mechanism"], "GSSAPI")
}

// kerberosJVM returns how the node is started if the result of [connectionProperties]
// selects Kerberos. It returns nil for other properties, and if the JVM is unknown.
func kerberosJVM(node *config.Node, properties map[string]string) *config.JVM {
	if !needsCredentials(properties) || clientMechanism(properties) != "GSSAPI" {
		return nil
	}
	if jvm, isKnown := node.JVM(); isKnown {
		return &jvm
	}
	return nil
}

// connectionProperties is like [config.Node.ClientProperties], but takes the credentials from the
// node's JAAS file if Kafka would. The map origins holds, for each property, the
// configuration key or JAAS section that sets it.
//
// Source: JaasContext.loadServerContext and defaultContext.
func connectionProperties(node *config.Node, listener string) (properties, origins map[string]string, err error) {
	properties, origins, err = node.ClientProperties(listener)
	if _, isUnresolved := errors.AsType[*config.UnresolvedError](err); isUnresolved {
		const hint = "run the command as the Kafka user in the node's environment, or pass --command-config"
		err = &fault.Error{Code: fault.Usage, Err: err, Hint: hint, HintFlag: ClientFileFlag}
	}
	if err != nil {
		return properties, origins, err
	}
	if !needsCredentials(properties) {
		return properties, origins, nil
	}

	// A server ignores sasl.jaas.config unless it has the listener and mechanism as a prefix.
	prefixedKey := config.ListenerPrefix(listener) + strings.ToLower(properties["sasl.mechanism"]) + "." + jaasKey
	if origins[jaasKey] == prefixedKey {
		return properties, origins, nil
	}

	jvm, isKnown := node.JVM()
	if !isKnown {
		return properties, origins, nil
	}

	// The listener's own section takes precedence over the general one.
	listenerSection := strings.ToLower(listener) + ".KafkaServer"
	origin, err := addLogin(jvm, properties, listenerSection, "KafkaServer")
	if err != nil {
		return properties, origins, err
	}
	if origin != "" {
		origins[jaasKey] = origin
	}
	return properties, origins, nil
}

// AddClientLogin sets sasl.jaas.config from the KafkaClient section of the JAAS file, if a
// client with these properties would use that section.
func AddClientLogin(jvm config.JVM, properties map[string]string) error {
	if properties[jaasKey] != "" || !needsCredentials(properties) {
		return nil
	}
	_, err := addLogin(jvm, properties, "KafkaClient")
	return err
}

// needsCredentials reports whether a client uses a SASL mechanism that kraftctl supports.
func needsCredentials(properties map[string]string) bool {
	usesSASL := strings.HasPrefix(strings.ToUpper(properties["security.protocol"]), "SASL_")
	return usesSASL && slices.Contains(supportedMechanisms, clientMechanism(properties))
}

// addLogin sets sasl.jaas.config in properties from the first of sectionNames that is not
// empty in the JAAS file. It returns a description of that section for use in messages.
// If the JVM has no JAAS file, addLogin changes nothing and returns "".
func addLogin(jvm config.JVM, properties map[string]string, sectionNames ...string) (origin string, err error) {
	if jvm.Properties[JAASFileProperty] == "" {
		return "", nil
	}
	path, err := jaasFilePath(jvm)
	if err != nil {
		return "", err
	}
	sections, err := readJAASFile(jvm, path)
	if err != nil {
		return "", err
	}

	name, found := sliceutil.Find(sectionNames, func(name string) bool { return len(sections[name]) > 0 })
	if !found {
		return "", fault.New(fault.Usage, "", "JAAS file %s has no %s section",
			path, strings.Join(sectionNames, " or "))
	}
	origin = fmt.Sprintf("section %s of JAAS file %s", name, path)

	login := selectLogin(sections[name], clientMechanism(properties))
	for key, value := range login.Options {
		expanded, err := expandProperties(jvm, value)
		if err != nil {
			return "", unresolvedPropertyError(origin, err)
		}
		login.Options[key] = expanded
	}
	properties[jaasKey] = login.Format()
	return origin, nil
}

// jaasFilePath locates the JAAS file as sun.security.provider.ConfigFile does. The system
// property holds either a path or a URL.
func jaasFilePath(jvm config.JVM) (string, error) {
	// The value starts with = in the form -Dname==FILE, which replaces the JVM's default files.
	path, err := expandProperties(jvm, strings.TrimPrefix(jvm.Properties[JAASFileProperty], "="))
	if err != nil {
		return "", unresolvedPropertyError(JAASFileProperty, err)
	}

	location, err := url.Parse(path)
	isFileURL := err == nil && location.Scheme == "file"
	if isFileURL {
		// Only one of the two is set: Opaque for file:relative, and Path for file:/absolute.
		path = location.Opaque + location.Path
	} else if strings.Contains(path, "://") {
		return "", fault.New(fault.Usage, "", "%s: only local files are supported", JAASFileProperty)
	}

	return jvm.Path(path), nil
}

// readJAASFile returns the login modules in each section of the JAAS file at path.
func readJAASFile(jvm config.JVM, path string) (map[string][]*config.Login, error) {
	data, err := jvm.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot read the JAAS file: %w", err)
	}
	sections, err := config.ParseJAASFile(string(data))
	if err != nil {
		return nil, fault.New(fault.Usage, "correct the JAAS file", "invalid JAAS file %s: %w", path,
			java.BlameEncoding(err, data))
	}
	return sections, nil
}

// propertyReference matches the forms that Java treats specially in a JAAS file.
var propertyReference = text.LazyRegexp(`(?s)` +
	`\$\{\{.*?(?:\}\}|\z)` + // ${{text}}, or an unclosed ${{text, which is left unchanged
	`|\$\{[^}]*\}`) // ${user.home}, which is replaced

// unresolvedPropertyError adds advice to an error of [expandProperties]. It does not suggest
// KAFKA_OPTS, which is ignored if the node is running, or if root reads another user's configuration.
func unresolvedPropertyError(origin string, err error) error {
	const hint = "put the credentials in a client properties file and pass --command-config FILE"
	return fault.New(fault.Usage, hint, "%s: %w", origin, err).Recommending(ClientFileFlag)
}

// expandProperties replaces references to system properties (sun.security.util.PropertyExpander).
// The error does not name the reference, which may be part of a password.
func expandProperties(jvm config.JVM, value string) (string, error) {
	var err error
	expanded := propertyReference().ReplaceAllStringFunc(value, func(reference string) string {
		if strings.HasPrefix(reference, "${{") {
			return reference
		}
		if reference == "${/}" {
			return string(filepath.Separator)
		}
		name := strings.TrimSuffix(strings.TrimPrefix(reference, "${"), "}")
		replacement, ok := jvm.Properties[name]
		if !ok {
			err = errors.New("cannot resolve a ${...} reference to a Java system property")
		}
		return replacement
	})
	return expanded, err
}

// selectLogin returns the login module of a section that supplies a client's credentials,
// or else the first module. It omits the user_* options, which only a server needs.
func selectLogin(section []*config.Login, mechanism string) *config.Login {
	// All modules add their credentials to one Subject, from which SaslClientCallbackHandler
	// takes the first username. PLAIN can therefore use the username of a SCRAM module, and
	// vice versa.
	hasCredentials := func(login *config.Login) bool {
		switch mechanism {
		case "OAUTHBEARER":
			return login.Module == oauthModule
		case "GSSAPI":
			return login.Module == kerberosModule
		}
		usesPassword := login.Module == plainModule || login.Module == scramModule
		return usesPassword && login.Options["username"] != ""
	}
	selected, found := sliceutil.Find(section, hasCredentials)
	if !found {
		selected = section[0]
	}

	options := maps.Clone(selected.Options)
	maps.DeleteFunc(options, func(key, _ string) bool { return strings.HasPrefix(key, "user_") })
	return &config.Login{Module: selected.Module, Options: options}
}
