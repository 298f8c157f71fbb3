package config

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	textual "github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	providersKey    = "config.providers"
	providerPackage = "org.apache.kafka.common.config.provider."
	fromEnvironment = providerPackage + "EnvVarConfigProvider"
	fromFile        = providerPackage + "FileConfigProvider"
	fromDirectory   = providerPackage + "DirectoryConfigProvider"
)

// reference is a ${provider:path:key}, as text has it.
type reference struct{ provider, path, key, text string }

// resolveProviders replaces the references in all values, when config.providers names providers. One without a class is ignored, as Kafka
// ignores it.
//
// Source: AbstractConfig.resolveConfigVariables and ConfigTransformer.
func (c *config) resolveProviders() {
	classes := map[string]string{}
	for _, name := range java.Split(c.set[providersKey], ",") {
		key := providersKey + "." + name + ".class"
		class, ok := c.set[key]
		if ok && !c.failed[key] && (!isClassName(class) || class == fromEnvironment && c.until(release.V3_4)) {
			c.invalid(key, class, "Could not load config provider class or one of its dependencies",
				"correct the class name in "+key+"; Kafka provides FileConfigProvider, DirectoryConfigProvider and "+
					"(since 3.5) EnvVarConfigProvider in "+strings.TrimSuffix(providerPackage, "."))
			return
		}
		classes[name] = class
	}
	for _, e := range c.Props.Deciding() {
		if !strings.HasPrefix(e.Key, providersKey+".") {
			c.set[e.Key] = c.replace(e, classes)
		}
	}
}

// Lookup is what a config provider returned for a reference: a value, or an error that
// makes Kafka reject the configuration.
type Lookup struct {
	Value string
	Error string
	Hint  string // how to fix Error
}

// lookUp is like provide, but honors [Options.Lookups] and records the result.
func (c *config) lookUp(class string, r reference) (value string, found bool, problem *Problem) {
	if c.opts.Lookups == nil {
		value, found, problem = c.provide(class, r)
	} else if earlier, ok := c.opts.Lookups[r.text]; ok && earlier.Error != "" {
		problem = thrown(earlier.Error, earlier.Hint)
	} else {
		value, found = earlier.Value, ok
	}

	if c.lookups == nil {
		c.lookups = map[string]Lookup{}
	}
	if problem != nil {
		c.lookups[r.text] = Lookup{Error: problem.Message, Hint: problem.Hint}
	} else if found {
		c.lookups[r.text] = Lookup{Value: value}
	}
	return value, found, problem
}

// provide returns what a provider has for a reference; a problem is what it throws. Nobody knows what classes of somebody else's have.
func (c *config) provide(class string, r reference) (value string, found bool, problem *Problem) {
	param := providersKey + "." + r.provider + ".param."
	if class == fromEnvironment {
		if r.path != "" {
			return "", false, thrown("Path is not supported for EnvVarConfigProvider, invalid value '"+r.path+"'",
				"write the reference as ${env:NAME}, with only one colon")
		}
		pattern := c.set[param+"allowlist.pattern"]
		allowed, err := regexp.Compile("^(?:" + pattern + ")$")
		if c.opts.Env != nil && (pattern == "" || err != nil || allowed.MatchString(r.key)) {
			value, found = c.opts.Env(r.key)
		}
		return value, found, nil
	}

	readFile := c.opts.ReadFile
	if readFile == nil && c.opts.Disk != nil {
		readFile = c.opts.Disk.ReadFile
	}
	if r.path == "" || readFile == nil || !c.pathAllowed(r.path, c.set[param+"allowed.paths"]) {
		return "", false, nil
	}
	switch {
	case class == fromDirectory && !strings.Contains(r.key, "/"):
		data, err := readFile(path.Join(r.path, r.key))
		return string(data), err == nil, nil
	case class == fromFile:
		data, err := readFile(r.path)
		switch {
		case errors.Is(err, fsx.ErrSharedConfig):
			// Kafka's user may be able to read the file, so the value is unknown, not invalid.
			return "", false, nil
		case errors.Is(err, fs.ErrPermission) && c.opts.User != "":
			return "", false, thrown("Could not read properties from file "+r.path,
				"make "+r.path+" readable by "+c.opts.User+"; kraftctl reads the file as that user")
		case err != nil:
			return "", false, thrown("Could not read properties from file "+r.path,
				"create "+r.path+", or correct the path in the reference")
		}
		props, err := java.ParseProperties(latin1(data))
		if err != nil {
			return "", false, thrown(err.Error(), "correct the \\u escape in "+r.path)
		}
		value, found = props.Get(r.key)
	}
	return value, found, nil
}

// pathAllowed reports whether a path may be read: under one of the absolute paths given, if any are (3.8 onward).
func (c *config) pathAllowed(at, allowed string) bool {
	if allowed == "" || c.until(release.V3_7) {
		return true
	}
	return slices.ContainsFunc(strings.Split(allowed, ","), func(root string) bool { return fsx.Within(at, root) })
}

var beyondASCII = textual.LazyRegexp(`[^\x00-\x7F]`)

// latin1 prepares a UTF-8 file, which is how the provider reads it, for a scanner of Latin-1 bytes.
func latin1(data []byte) []byte {
	if !utf8.Valid(data) {
		return data
	}
	return beyondASCII().ReplaceAllFunc(data, func(c []byte) []byte { return []byte(java.EscapeValue(string(c), java.ToStream)) })
}

// referencePattern is ConfigTransformer.DEFAULT_PATTERN.
var referencePattern = textual.LazyRegexp(`\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}`)

// replace puts what the providers have in the place of each reference of a value, and notes those that stay.
func (c *config) replace(e java.Entry, classes map[string]string) string {
	key, value := e.Key, e.Value
	if !strings.Contains(value, "${") {
		return value
	}
	var out strings.Builder
	done := 0
	for _, m := range referencePattern().FindAllStringSubmatchIndex(value, -1) {
		r := reference{value[m[2]:m[3]], value[max(m[4], 0):max(m[5], 0)], value[m[6]:m[7]], value[m[0]:m[1]]}
		class := classes[r.provider]
		text, ok, problem := c.lookUp(class, r)
		if !ok && class != "" {
			c.missing[key] = r.text
		}
		if !c.accept(key, problem) {
			return value
		}
		if !ok {
			c.noteUnresolved(e, m[0], r, class)
			continue
		}
		c.resolved[text] = r.text
		out.WriteString(value[done:m[0]] + text)
		done = m[1]
	}
	return out.String() + value[done:]
}

func (c *config) noteUnresolved(e java.Entry, at int, r reference, class string) {
	u := Unresolved{Key: e.Key, Pos: e.PositionAt(at), Reference: r.text, Reason: "the config provider has no such value"}
	switch class {
	case fromEnvironment, fromFile, fromDirectory:
		u.Hint = "run this command with the same environment variables as the node"
		if class != fromEnvironment {
			u.Hint = "add the value to the file or directory that the reference names"
		}
		if c.opts.Shared {
			u.Hint = "make the configuration file writable only by its owner (chmod go-w)"
			u.Reason = fsx.ErrSharedConfig.Error()
		} else if c.opts.User != "" {
			u.Hint = "run this command as " + c.opts.User + " with the node's environment variables and files"
			u.Reason = "no value was found when reading as " + c.opts.User + ", the node's user"
		}
	case "":
		u.Reason = "config.providers does not list the provider " + r.provider
		u.Hint = "add " + r.provider + " to config.providers and set config.providers." + r.provider + ".class"
	default:
		u.Reason, u.Class = "kraftctl cannot run "+class, class
		u.Hint = "use one of Kafka's built-in config providers"
	}
	c.unresolved = append(c.unresolved, u)
}

// Login is a login module and its options, as a sasl.jaas.config gives them.
type Login struct {
	Module  string // the class, such as org.apache.kafka.common.security.plain.PlainLoginModule
	Options map[string]string
}

// swallowedOption matches a password option that a missing quotation mark has made part
// of the preceding value.
var swallowedOption = textual.LazyRegexp(`(?is)(password|\suser_\S*)\s*=.*`)

// PrintableUsername returns the username option for use in messages. If the value has
// swallowed a password option, as in username="admin password=secret", that part is masked.
func (l *Login) PrintableUsername() string {
	return swallowedOption().ReplaceAllString(l.Options["username"], "${1}="+release.Redacted)
}

// ParseLogin reads the value of a sasl.jaas.config. The error is Kafka's own, as an unescaped quotation mark or a missing semicolon makes a
// node or client refuse it (org.apache.kafka.common.security.JaasConfig, JaasContext.load).
//
// Unlike Kafka, ParseLogin never quotes the text in an error: after a misplaced quotation
// mark, any token can be part of a password.
func ParseLogin(text string) (*Login, error) {
	t := java.NewTokenizer(text)
	var all []*Login
	for t.Next() != java.EOF {
		login, err := parseLogin(t)
		if err != nil {
			return nil, err
		}
		all = append(all, login)
	}
	switch len(all) {
	case 0:
		return nil, errors.New("Login module not specified in JAAS config") //nolint:staticcheck // Kafka's words
	case 1:
		return all[0], nil
	}
	return nil, fmt.Errorf("JAAS config property contains %d login modules, should be 1 module", len(all))
}

var controlFlags = []string{"REQUIRED", "REQUISITE", "SUFFICIENT", "OPTIONAL"}

func parseLogin(t *java.Tokenizer) (*Login, error) {
	login := &Login{Module: t.Text, Options: map[string]string{}}
	if t.Next() == java.EOF {
		return nil, errors.New("Login module control flag not specified in JAAS config") //nolint:staticcheck // Kafka's words
	}
	if !t.HasText() {
		return nil, errors.New("Login module control flag is not available in the JAAS config") //nolint:staticcheck // Kafka's words
	}
	if !slices.Contains(controlFlags, strings.ToUpper(t.Text)) {
		return nil, errors.New("Invalid login module control flag … in JAAS config") //nolint:staticcheck // Kafka's words
	}
	for t.Next() != java.EOF && t.Type != ';' {
		key := "null"
		if t.HasText() {
			key = t.Text
		}
		if t.Next() != '=' || t.Next() == java.EOF || !t.HasText() {
			return nil, errors.New("Value not specified for key … in JAAS config") //nolint:staticcheck // Kafka's words
		}
		login.Options[key] = t.Text
	}
	if t.Type != ';' {
		return nil, errors.New("JAAS config entry not terminated by semi-colon") //nolint:staticcheck // Kafka's words
	}
	if login.Module == "" {
		return nil, errors.New("the login module has no name")
	}
	return login, nil
}

// Client reads a client.properties as Kafka's tools do, with what its config.providers have for the references. A reference that they do not
// resolve is an error: its text is no password and no path.
func Client(text []byte, opts Options) (map[string]string, error) {
	props, err := java.ParseProperties(text)
	if err != nil {
		return nil, fault.New(fault.Usage, "", "%s: %w", opts.File, err)
	}
	c := newConfig(props, opts)
	if c.resolveProviders(); len(c.problems) > 0 {
		p := c.problems[0]
		return nil, fault.New(fault.Usage, p.Hint, "%s: %s: %w", opts.File, p.Key, p)
	}
	found := map[string]string{}
	for _, e := range props.Deciding() {
		key := e.Key
		group, _, _ := strings.Cut(key, ".")
		if reference := c.missing[key]; reference != "" && slices.Contains([]string{"security", "ssl", "sasl"}, group) {
			if opts.Shared {
				return nil, fault.New(fault.Usage, fsx.SharedConfigHint, "%s: %s: cannot resolve %s: %w",
					opts.File, key, reference, fsx.ErrSharedConfig)
			}
			return nil, fault.New(fault.Usage, "correct the reference, or add its provider to config.providers",
				"%s: %s: no value found for %s", opts.File, key, reference)
		}
		found[key] = java.Trim(c.set[key])
	}
	return found, nil
}
