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
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// JAASFileProperty is the Java system property that names the JAAS file.
const JAASFileProperty = "java.security.auth.login.config"

const (
	jaasKey         = "sasl.jaas.config"
	maxJAASFileSize = 1 << 20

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
	// ReadFile reads the JAAS file with the permissions of whoever has named it.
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
// node's JAAS file if Kafka does. The origins tell for each property where the user set it.
//
// Source: JaasContext.loadServerContext and defaultContext.
func (n *Node) ConnectionProperties(listener string) (properties, origins map[string]string, err error) {
	properties, origins, err = n.clientProperties(listener)
	if err != nil || n.findJVM == nil || !needsCredentials(properties) {
		return properties, origins, err
	}

	// A server ignores sasl.jaas.config unless it has the listener and mechanism as a prefix.
	listener = strings.ToLower(listener)
	if origins[jaasKey] == strings.ToLower("listener.name."+listener+"."+properties["sasl.mechanism"]+"."+jaasKey) {
		return properties, origins, nil
	}

	origin, err := n.findJVM(n).addLogin(properties, listener+".KafkaServer", "KafkaServer")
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
	// With a second equals sign, the file replaces the JVM's default files.
	path, err = jvm.expand(strings.TrimPrefix(jvm.Properties[JAASFileProperty], "="))
	if err != nil {
		return "", nil, fault.New(fault.Usage, "", "%s: %w", JAASFileProperty, err)
	}
	if location, err := url.Parse(path); err == nil && location.Scheme == "file" {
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
		replacement, ok := jvm.Properties[reference[2:len(reference)-1]]
		if !ok {
			err = errors.New("a value refers to a Java system property that is not set with -D")
		}
		return replacement
	})
	return expanded, err
}

// selectLogin returns the login module of a section that supplies a client's credentials,
// without the users that only a server needs.
func selectLogin(section []*Login, mechanism string) *Login {
	// All modules add their credentials to one Subject, from which SaslClientCallbackHandler
	// takes the first username. PLAIN can therefore use that of a SCRAM module, and vice versa.
	index := slices.IndexFunc(section, func(login *Login) bool {
		if mechanism == "OAUTHBEARER" {
			return login.Module == oauthModule
		}
		return (login.Module == plainModule || login.Module == scramModule) && login.Options["username"] != ""
	})

	selected := section[max(index, 0)]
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

// parseJAASFile returns the login modules of each section of a JAAS file:
//
//	NAME { MODULE FLAG [KEY=VALUE]... ; ... };
//
// An error has a line number but never quotes the file: after a misplaced quotation mark,
// any token can be part of a password.
func parseJAASFile(content string) (map[string][]*Login, error) {
	if len(content) > maxJAASFileSize {
		return nil, errors.New("the file exceeds the size limit of 1 MiB")
	}

	p := &jaasParser{tokens: java.NewFileTokenizer(content)}
	p.tokens.Next()
	sections := map[string][]*Login{}
	for p.err == nil && p.tokens.Type != java.EOF {
		name := p.tokens.Text
		if _, exists := sections[name]; exists {
			p.fail("a section name that is not used yet")
		}
		p.tokens.Next()
		sections[name] = p.parseSection()
	}
	if p.err != nil {
		return nil, p.err
	}
	return sections, nil
}

// jaasParser retains the first syntax error.
type jaasParser struct {
	tokens *java.Tokenizer
	err    error
}

func (p *jaasParser) parseSection() []*Login {
	var logins []*Login
	p.expect('{', "'{' after the section name")
	for p.err == nil && p.tokens.Type != '}' {
		logins = append(logins, p.parseModule())
	}
	p.expect('}', "'}'")
	p.expect(';', "';' after '}'")
	return logins
}

func (p *jaasParser) parseModule() *Login {
	login := &Login{Module: p.expectText("a login module or '}'"), Options: map[string]string{}}

	const flags = "required, requisite, sufficient or optional"
	if !slices.Contains(controlFlags, strings.ToUpper(p.tokens.Text)) {
		p.fail(flags)
	}
	p.expectText(flags)

	for p.err == nil && p.tokens.Type != ';' {
		key := p.expectText("an option or ';'")
		p.expect('=', "'=' after the option name")
		login.Options[key] = p.expectText("a value in double quotes")
	}
	p.expect(';', "';'")
	return login
}

func (p *jaasParser) expect(symbol rune, description string) {
	if p.tokens.Type != symbol {
		p.fail(description)
	}
	p.tokens.Next()
}

// expectText reads a word or a string. Unlike sasl.jaas.config, a file cannot use single quotes.
func (p *jaasParser) expectText(description string) string {
	if p.tokens.Type != java.Word && p.tokens.Type != '"' {
		p.fail(description)
	}
	value := p.tokens.Text
	p.tokens.Next()
	return value
}

func (p *jaasParser) fail(expected string) {
	if p.err == nil {
		p.err = fmt.Errorf("line %d: expected %s", p.tokens.Line(), expected)
	}
}
