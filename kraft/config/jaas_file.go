package config

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// JAASFileProperty is the Java system property that names the JAAS file.
const JAASFileProperty = "java.security.auth.login.config"

const (
	jaasKey = "sasl.jaas.config"

	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
	oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
)

// SupportedMechanisms are the SASL mechanisms with which kraftctl can authenticate.
var SupportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}

// JVM describes how a node or a client is started, as far as its JAAS file depends on that.
type JVM struct {
	// Properties are the system properties. They can contain secrets.
	Properties map[string]string
	// Dir is the working directory, or "" for that of this process.
	Dir string
	// ReadFile reads the JAAS file with the permissions of the user who chose its path.
	ReadFile func(name string) ([]byte, error)
}

// SystemProperties returns the -Dname=value options among the options of a JVM.
func SystemProperties(options []string) map[string]string {
	properties := map[string]string{}
	for _, option := range options {
		if definition, ok := strings.CutPrefix(option, "-D"); ok {
			name, value, _ := strings.Cut(definition, "=")
			properties[name] = value
		}
	}
	return properties
}

// ConnectionProperties is like [Node.ClientProperties], but takes the credentials from the
// node's JAAS file if Kafka would. The origins map each property to the configuration key
// or JAAS section that sets it.
//
// Source: JaasContext.loadServerContext and defaultContext.
func (n *Node) ConnectionProperties(listener string) (properties, origins map[string]string, err error) {
	properties, origins, err = n.clientProperties(listener)
	if err != nil || n.findJVM == nil || !needsCredentials(properties) {
		return properties, origins, err
	}

	// A server ignores sasl.jaas.config unless it has the listener and mechanism as a prefix.
	prefixedKey := listenerPrefix(listener) + strings.ToLower(properties["sasl.mechanism"]) + "." + jaasKey
	if origins[jaasKey] == prefixedKey {
		return properties, origins, nil
	}

	listenerSection := strings.ToLower(listener) + ".KafkaServer"
	origin, err := n.findJVM(n).addLogin(properties, listenerSection, "KafkaServer")
	if origin != "" {
		origins[jaasKey] = origin
	}
	return properties, origins, err
}

// AddClientLogin sets sasl.jaas.config from the KafkaClient section of the JAAS file, if a
// client with these properties would use that section.
func (jvm JVM) AddClientLogin(properties map[string]string) error {
	if properties[jaasKey] != "" || !needsCredentials(properties) {
		return nil
	}
	_, err := jvm.addLogin(properties, "KafkaClient")
	return err
}

// needsCredentials reports whether a client uses a SASL mechanism that kraftctl supports.
func needsCredentials(properties map[string]string) bool {
	usesSASL := strings.HasPrefix(strings.ToUpper(properties["security.protocol"]), "SASL_")
	return usesSASL && slices.Contains(SupportedMechanisms, properties["sasl.mechanism"])
}

// addLogin sets sasl.jaas.config from the first of the named sections that the JAAS file
// has, and describes that section. It does nothing if there is no JAAS file.
func (jvm JVM) addLogin(properties map[string]string, sectionNames ...string) (origin string, err error) {
	if jvm.Properties[JAASFileProperty] == "" {
		return "", nil
	}
	path, sections, err := jvm.readJAASFile()
	if err != nil {
		return "", err
	}

	for _, name := range sectionNames {
		if len(sections[name]) == 0 {
			continue
		}
		origin = fmt.Sprintf("section %s of JAAS file %s", name, path)
		login := selectLogin(sections[name], properties["sasl.mechanism"])
		for key, value := range login.Options {
			login.Options[key], err = jvm.expand(value)
			if err != nil {
				return "", fault.New(fault.Usage, "", "%s: %w", origin, err)
			}
		}
		properties[jaasKey] = login.format()
		return origin, nil
	}
	return "", fault.New(fault.Usage, "", "JAAS file %s has no %s section", path, strings.Join(sectionNames, " or "))
}

// readJAASFile finds the file as sun.security.provider.ConfigFile does, and parses it.
func (jvm JVM) readJAASFile() (path string, sections map[string][]*Login, err error) {
	// The value starts with = in the form -Dname==FILE, which replaces the JVM's default files.
	path, err = jvm.expand(strings.TrimPrefix(jvm.Properties[JAASFileProperty], "="))
	if err != nil {
		return "", nil, fault.New(fault.Usage, "", "%s: %w", JAASFileProperty, err)
	}
	if location, err := url.Parse(path); err == nil && location.Scheme == "file" {
		// Only one of the two is set: Opaque for file:relative, and Path for file:/absolute.
		path = location.Opaque + location.Path
	} else if strings.Contains(path, "://") {
		return "", nil, fault.New(fault.Usage, "", "%s: only local files are supported", JAASFileProperty)
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(jvm.Dir, path)
	}

	data, err := jvm.ReadFile(path)
	if err != nil {
		return "", nil, fmt.Errorf("cannot read the JAAS file: %w", err)
	}
	sections, err = parseJAASFile(string(data))
	if err != nil {
		return "", nil, fault.New(fault.Usage, "correct the JAAS file", "invalid JAAS file %s: %w", path, err)
	}
	return path, sections, nil
}

// propertyReference matches ${name}, and ${{text}}, which Java leaves unchanged.
var propertyReference = text.LazyRegexp(`(?s)\$\{\{.*?(?:\}\}|\z)|\$\{[^}]*\}`)

// expand replaces references to system properties (sun.security.util.PropertyExpander). The
// error does not name the reference, which may be part of a password.
func (jvm JVM) expand(value string) (string, error) {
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
			err = errors.New("a value refers to a Java system property that is not set with -D")
		}
		return replacement
	})
	return expanded, err
}

// selectLogin returns the login module of a section that supplies a client's credentials,
// or else the first module. It omits the user_* options, which only a server needs.
func selectLogin(section []*Login, mechanism string) *Login {
	// All modules add their credentials to one Subject, from which SaslClientCallbackHandler
	// takes the first username. PLAIN can therefore use the username of a SCRAM module, and
	// vice versa.
	hasCredentials := func(login *Login) bool {
		if mechanism == "OAUTHBEARER" {
			return login.Module == oauthModule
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
	return &Login{Module: selected.Module, Options: options}
}

// format returns the login as a value of sasl.jaas.config.
func (l *Login) format() string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace
	var out strings.Builder
	out.WriteString(`"` + escape(l.Module) + `" required`)
	for _, key := range slices.Sorted(maps.Keys(l.Options)) {
		out.WriteString(` "` + escape(key) + `"="` + escape(l.Options[key]) + `"`)
	}
	return out.String() + ";"
}
