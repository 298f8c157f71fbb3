package config

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file emulates Kafka's built-in config providers, which replace references of the
// form ${provider:path:key} in the values of a configuration.

const (
	providersKey = "config.providers"

	providerPackage   = "org.apache.kafka.common.config.provider."
	envProvider       = providerPackage + "EnvVarConfigProvider"
	fileProvider      = providerPackage + "FileConfigProvider"
	directoryProvider = providerPackage + "DirectoryConfigProvider"
)

// resolveProviders replaces the references in all values, except in the settings of the
// providers themselves. If a provider cannot be loaded, no reference is replaced.
//
// Source: AbstractConfig.resolveConfigVariables and ConfigTransformer.
func (c *checker) resolveProviders() {
	classes, ok := c.readProviderClasses()
	if !ok {
		return
	}
	for _, entry := range c.Props.EffectiveEntries() {
		if !strings.HasPrefix(entry.Key, providersKey+".") {
			c.originals[entry.Key] = c.resolveValue(entry, classes)
		}
	}
}

// readProviderClasses returns the class of each provider in config.providers, by name. If a
// class cannot be loaded, it reports the problem and returns false.
func (c *checker) readProviderClasses() (classes map[string]string, ok bool) {
	classes = map[string]string{}
	for _, name := range java.Split(c.originals[providersKey], ",") {
		key := providersKey + "." + name + ".class"
		class, hasClass := c.originals[key]
		if !hasClass {
			continue // Kafka ignores such a provider
		}

		// A class that is listed in Options.Unknown cannot be checked.
		if !c.failed[key] && !c.canLoadProvider(class) {
			c.failInvalid(key, class, "Could not load config provider class or one of its dependencies",
				"correct the class name in "+key+"; Kafka provides FileConfigProvider, DirectoryConfigProvider and "+
					"(since 3.5) EnvVarConfigProvider in "+strings.TrimSuffix(providerPackage, "."))
			return nil, false
		}
		classes[name] = class
	}
	return classes, true
}

// providerReference captures the provider of a reference. A shell's ${NAME} and ${NAME:-default} have none.
var providerReference = text.LazyRegexp(`^\$\{([\w-]+):[^-=?+}]`)

// PlaceholderHint explains how to resolve a placeholder in the value of key. A password can look
// like a reference, so the hint for a secret names only a provider that is customary or in config.providers.
func (n *Node) PlaceholderHint(key, placeholder string) string {
	var name string
	if match := providerReference().FindStringSubmatch(placeholder); match != nil {
		name = match[1]
	}
	isListed := slices.Contains(java.List(n.original(providersKey), ","), name)

	// An uppercase name is that of a variable with a default, as in ${PORT:9092}.
	if !isListed && name == strings.ToUpper(name) {
		return "render the template, so that " + key + " has its real value before Kafka reads the file"
	}

	class := n.customaryProvider(name)
	if class == "" && !isListed && release.SensitiveValue(key, n.original(key)) {
		return "add the name of the provider to config.providers, and set config.providers.NAME.class to its class"
	}

	classKey := providersKey + "." + name + ".class"
	var edits []string
	if !isListed {
		edits = append(edits, "add "+name+" to "+providersKey)
	}
	switch {
	case n.IsSet(classKey):
	case class != "":
		edits = append(edits, "set "+classKey+"="+class)
	default:
		edits = append(edits, "set "+classKey+" to the provider's class")
	}
	if len(edits) == 0 {
		return "check that config provider " + name + " has the value to which " + key + " refers"
	}
	return strings.Join(edits, ", and ")
}

// customaryProvider returns the built-in class that usually has the given provider name, or "".
func (n *Node) customaryProvider(name string) string {
	switch {
	case name == "file":
		return fileProvider
	case name == "dir", name == "directory":
		return directoryProvider
	case name == "env" && n.Release >= release.V3_5:
		return envProvider
	}
	return ""
}

// canLoadProvider reports whether the node may be able to load a provider class. Any valid
// class name qualifies, except for EnvVarConfigProvider before Kafka 3.5.
func (c *checker) canLoadProvider(class string) bool {
	if class == envProvider {
		return c.since(release.V3_5)
	}
	return isClassName(class)
}

// resolveValue returns the value of entry with its references replaced, and records the
// references that remain. The map classes holds the class of each provider.
func (c *checker) resolveValue(entry java.Entry, classes map[string]string) string {
	var resolved strings.Builder
	copied := 0 // the number of bytes of entry.Value that resolved already covers
	for _, ref := range findReferences(entry.Value) {
		class := classes[ref.provider]
		value, found, problem := c.queryProvider(entry, class, ref)

		// Without a declared provider, Kafka also leaves the text as it is. The real value
		// is therefore unknown only if the provider is declared.
		if !found && class != "" {
			c.unresolvedRefs[entry.Key] = ref.text
		}
		if problem != nil {
			c.report(entry.Key, problem)
			return entry.Value
		}
		if !found {
			c.unresolved = append(c.unresolved, c.explainUnresolved(entry, ref, class))
			continue
		}

		// Each of many references can repeat a large value.
		c.resolvedBytes += len(value)
		if c.resolvedBytes > fsx.MaxRead {
			c.report(entry.Key, newProblem("The values of the config providers are too large for kraftctl to check",
				"check for references that repeat a large value"))
			return entry.Value
		}

		c.resolved[value] = ref.text
		resolved.WriteString(entry.Value[copied:ref.offset])
		resolved.WriteString(value)
		copied = ref.offset + len(ref.text)
	}
	return resolved.String() + entry.Value[copied:]
}

// Lookup is what a config provider returned for a reference: a value, or an error that
// makes Kafka reject the configuration.
type Lookup struct {
	Value string // may be a secret
	Error string // Kafka's message; empty if the provider returned Value
	Hint  string // how to fix Error
}

// queryProvider returns the value for a reference in entry, or the exception that its provider
// throws. It calls [Options.Replay] if that is set, and otherwise runs the provider. The result
// is recorded for [Verdict.Lookups].
func (c *checker) queryProvider(
	entry java.Entry, class string, ref reference,
) (value string, found bool, problem *Problem) {
	if c.opts.Replay != nil {
		value, found, problem = c.replayLookup(ref)
	} else {
		value, found, problem = c.runProvider(class, ref)
	}

	value = c.cutJoinedSecret(JoinedSecret{Key: entry.Key, Line: entry.KeyPos.Line, Reference: ref.text}, value)

	if c.lookups == nil {
		c.lookups = map[string]Lookup{}
	}
	switch {
	case problem != nil:
		c.lookups[ref.text] = Lookup{Error: problem.Message, Hint: problem.Hint}
	case found:
		c.lookups[ref.text] = Lookup{Value: value}
	}
	return value, found, problem
}

// replayLookup returns the result that an earlier check recorded for ref.
func (c *checker) replayLookup(ref reference) (value string, found bool, problem *Problem) {
	recorded, found := c.opts.Replay(ref.text)
	if recorded.Error != "" {
		return "", false, newProblem(recorded.Error, recorded.Hint)
	}
	return recorded.Value, found, nil
}

// runProvider returns the value that a provider class has for ref, or the exception that
// it throws. It finds no value for a class that is not built into Kafka.
func (c *checker) runProvider(class string, ref reference) (value string, found bool, problem *Problem) {
	switch class {
	case envProvider:
		return c.runEnvProvider(ref)
	case fileProvider:
		return c.runFileProvider(ref)
	case directoryProvider:
		value, found = c.runDirectoryProvider(ref)
		return value, found, nil
	default:
		return "", false, nil
	}
}

// runFileProvider emulates FileConfigProvider. The path of ref names a properties file,
// and the key is one of its properties.
func (c *checker) runFileProvider(ref reference) (value string, found bool, problem *Problem) {
	readFile := c.fileReaderFor(ref)
	if readFile == nil {
		return "", false, nil
	}

	data, err := readFile(ref.path)
	if errors.Is(err, fsx.ErrSharedConfig) {
		// kraftctl declined to read the file, but Kafka may still be able to read it.
		return "", false, nil
	}
	if err != nil {
		return "", false, c.unreadableFileProblem(ref.path, err)
	}

	props, err := java.ParseProperties(escapeNonASCII(data))
	if err != nil {
		return "", false, newProblem(err.Error(), "correct the \\u escape in "+ref.path)
	}
	value, found = props.Get(ref.key)
	return value, found, nil
}

// runDirectoryProvider emulates DirectoryConfigProvider. The path of ref names a directory,
// and the key names a file directly in it. An unreadable file is not an error.
func (c *checker) runDirectoryProvider(ref reference) (value string, found bool) {
	readFile := c.fileReaderFor(ref)
	if readFile == nil || strings.Contains(ref.key, "/") {
		return "", false
	}
	data, err := readFile(path.Join(ref.path, ref.key))
	if err != nil {
		return "", false
	}
	return string(data), true
}

// fileReaderFor returns the function with which a provider reads the path of ref. It returns
// nil if ref has no allowed path, or if the options supply no files.
func (c *checker) fileReaderFor(ref reference) func(name string) ([]byte, error) {
	switch {
	case ref.path == "" || !c.isPathAllowed(ref):
		return nil
	case c.opts.ReadFile != nil:
		return c.opts.ReadFile
	case c.opts.Disk != nil:
		return c.opts.Disk.ReadFile
	default:
		return nil
	}
}

// runEnvProvider emulates EnvVarConfigProvider.
func (c *checker) runEnvProvider(ref reference) (value string, found bool, problem *Problem) {
	if ref.path != "" {
		return "", false, newProblem("Path is not supported for EnvVarConfigProvider, invalid value '"+ref.path+"'",
			"write the reference as ${env:NAME}, with only one colon")
	}

	if c.opts.Env == nil || !c.isVariableAllowed(ref) {
		return "", false, nil
	}
	value, found = c.opts.Env(ref.key)
	return value, found, nil
}

// isVariableAllowed reports whether the provider's allowlist.pattern parameter permits
// reading the environment variable that ref names.
func (c *checker) isVariableAllowed(ref reference) bool {
	pattern := c.providerParam(ref, "allowlist.pattern")
	if pattern == "" {
		return true
	}
	allowlist, err := regexp.Compile("^(?:" + pattern + ")$")
	if err != nil {
		return true // a pattern that Go cannot compile may be valid in Java
	}
	return allowlist.MatchString(ref.key)
}

// providerParam returns a parameter of the provider that ref names.
func (c *checker) providerParam(ref reference, name string) string {
	return c.originals[providersKey+"."+ref.provider+".param."+name]
}

// isPathAllowed reports whether the provider's allowed.paths parameter, which exists since
// Kafka 3.8, permits reading the path of ref.
func (c *checker) isPathAllowed(ref reference) bool {
	allowed := c.providerParam(ref, "allowed.paths")
	if allowed == "" || c.until(release.V3_7) {
		return true
	}
	containsPath := func(root string) bool { return fsx.Within(ref.path, root) }
	return slices.ContainsFunc(strings.Split(allowed, ","), containsPath)
}

// unreadableFileProblem returns the exception of FileConfigProvider for a file that could
// not be read.
func (c *checker) unreadableFileProblem(file string, err error) *Problem {
	hint := "create " + file + ", or correct the path in the reference"
	if errors.Is(err, fs.ErrPermission) && c.opts.User != "" {
		hint = "make " + file + " readable by " + c.opts.User + "; kraftctl reads the file as that user"
	}
	return newProblem("Could not read properties from file "+file, hint)
}

var nonASCIIPattern = text.LazyRegexp(`[^\x00-\x7F]`)

// escapeNonASCII replaces the non-ASCII characters of a UTF-8 file with \u escapes.
// FileConfigProvider reads UTF-8, whereas [java.ParseProperties] reads Latin-1.
func escapeNonASCII(data []byte) []byte {
	if !utf8.Valid(data) {
		return data
	}
	return nonASCIIPattern().ReplaceAllFunc(data, func(char []byte) []byte {
		return []byte(java.EscapeValue(string(char), java.ToStream))
	})
}

// explainUnresolved describes why the provider class found no value for ref.
func (c *checker) explainUnresolved(entry java.Entry, ref reference, class string) Unresolved {
	unresolved := Unresolved{
		Key:       entry.Key,
		Pos:       entry.PositionAt(ref.offset),
		Reference: ref.text,
		Reason:    "the config provider has no such value",

		Provider:        ref.provider,
		IsDeclared:      class != "",
		FromEnvironment: class == envProvider,
		Shared:          c.opts.Shared,
		User:            c.opts.User,
	}

	isBuiltIn := class == envProvider || class == fileProvider || class == directoryProvider
	switch {
	case class == "":
		unresolved.Reason = "config.providers does not list the provider " + ref.provider
		unresolved.Hint = c.PlaceholderHint(entry.Key, ref.text)

		// Kafka uses the text itself as the value, and ${PASSWORD:-hunter2} contains a password.
		if release.SensitiveValue(entry.Key, entry.Value) {
			unresolved.Reference = "${" + ref.provider + ":" + release.Redacted + "}"
		}
	case !isBuiltIn:
		unresolved.Class = class
		unresolved.Reason = "kraftctl cannot run " + class
	case c.opts.Shared:
		unresolved.Reason = fsx.ErrSharedConfig.Error()
	case c.opts.User != "":
		unresolved.Reason = "no value was found when reading as " + c.opts.User + ", the node's user"
	}
	return unresolved
}
