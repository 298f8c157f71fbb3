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

// HasReference reports whether value refers to a config provider, a variable or a
// template, in which case the running node may see a different value.
func HasReference(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{")
}

// A reference is a ${provider:path:key} in a value.
type reference struct {
	provider string
	path     string // empty in the form ${provider:key}
	key      string

	text   string // the whole reference as written
	offset int    // in bytes from the start of the value
}

// referencePattern is Kafka's ConfigTransformer.DEFAULT_PATTERN. Its groups are the
// provider, the optional path and the key, as in ${file:/etc/secrets:password}.
var referencePattern = text.LazyRegexp(`\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}`)

// findReferences returns the references in value from left to right.
func findReferences(value string) []reference {
	// Most values have no reference, and then the pattern need not be compiled.
	if !strings.Contains(value, "${") {
		return nil
	}

	var refs []reference
	for _, bounds := range referencePattern().FindAllStringIndex(value, -1) {
		start := bounds[0]
		end := bounds[1]
		match := referencePattern().FindStringSubmatch(value[start:end])
		refs = append(refs, reference{
			provider: match[1],
			path:     match[2],
			key:      match[3],
			text:     match[0],
			offset:   start,
		})
	}
	return refs
}

// resolveProviders replaces the references in all values. Like Kafka, it ignores a
// provider that has no class.
//
// Source: AbstractConfig.resolveConfigVariables and ConfigTransformer.
func (c *checker) resolveProviders() {
	classes := map[string]string{}
	for _, name := range java.Split(c.originals[providersKey], ",") {
		key := providersKey + "." + name + ".class"
		class, ok := c.originals[key]
		if ok && !c.failed[key] && !c.canLoadProvider(class) {
			c.failInvalid(key, class, "Could not load config provider class or one of its dependencies",
				"correct the class name in "+key+"; Kafka provides FileConfigProvider, DirectoryConfigProvider and "+
					"(since 3.5) EnvVarConfigProvider in "+strings.TrimSuffix(providerPackage, "."))
			return
		}
		classes[name] = class
	}

	for _, entry := range c.Props.EffectiveEntries() {
		if !strings.HasPrefix(entry.Key, providersKey+".") {
			c.originals[entry.Key] = c.resolveValue(entry, classes)
		}
	}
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
		value, found, problem := c.lookUp(class, ref)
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
	Value string
	Error string
	Hint  string // how to fix Error
}

// lookUp is like runProvider, but honors [Options.Lookups] and records the result.
func (c *checker) lookUp(class string, ref reference) (value string, found bool, problem *Problem) {
	earlier, isRecorded := c.opts.Lookups[ref.text]
	switch {
	case c.opts.Lookups == nil:
		value, found, problem = c.runProvider(class, ref)
	case earlier.Error != "":
		problem = newProblem(earlier.Error, earlier.Hint)
	default:
		value = earlier.Value
		found = isRecorded
	}

	if c.lookups == nil {
		c.lookups = map[string]Lookup{}
	}
	if problem != nil {
		c.lookups[ref.text] = Lookup{Error: problem.Message, Hint: problem.Hint}
	} else if found {
		c.lookups[ref.text] = Lookup{Value: value}
	}
	return value, found, problem
}

// runProvider returns the value that a provider class has for ref, or the exception that
// it throws. It finds no value for a class that is not built into Kafka.
func (c *checker) runProvider(class string, ref reference) (value string, found bool, problem *Problem) {
	if class == envProvider {
		return c.runEnvProvider(ref)
	}

	readFile := c.opts.ReadFile
	if readFile == nil && c.opts.Disk != nil {
		readFile = c.opts.Disk.ReadFile
	}
	if ref.path == "" || readFile == nil || !c.isPathAllowed(ref) {
		return "", false, nil
	}

	switch {
	case class == directoryProvider && !strings.Contains(ref.key, "/"):
		// The key is the name of a file in the directory. An unreadable file is not an error.
		data, err := readFile(path.Join(ref.path, ref.key))
		return string(data), err == nil, nil

	case class == fileProvider:
		// The path names a properties file, and the key is one of its properties.
		data, err := readFile(ref.path)
		if err != nil {
			return "", false, c.unreadableFileProblem(ref.path, err)
		}
		props, err := java.ParseProperties(escapeNonASCII(data))
		if err != nil {
			return "", false, newProblem(err.Error(), "correct the \\u escape in "+ref.path)
		}
		value, found = props.Get(ref.key)
		return value, found, nil

	default:
		return "", false, nil
	}
}

// runEnvProvider emulates EnvVarConfigProvider.
func (c *checker) runEnvProvider(ref reference) (value string, found bool, problem *Problem) {
	if ref.path != "" {
		return "", false, newProblem("Path is not supported for EnvVarConfigProvider, invalid value '"+ref.path+"'",
			"write the reference as ${env:NAME}, with only one colon")
	}

	// A pattern that Go cannot compile may be valid in Java, so it excludes nothing.
	pattern := c.providerParam(ref, "allowlist.pattern")
	allowlist, err := regexp.Compile("^(?:" + pattern + ")$")
	isAllowed := pattern == "" || err != nil || allowlist.MatchString(ref.key)
	if isAllowed && c.opts.Env != nil {
		value, found = c.opts.Env(ref.key)
	}
	return value, found, nil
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
// not be read. It returns nil if Kafka's user may still be able to read the file.
func (c *checker) unreadableFileProblem(file string, err error) *Problem {
	if errors.Is(err, fsx.ErrSharedConfig) {
		return nil
	}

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
	u := Unresolved{
		Key:       entry.Key,
		Pos:       entry.PositionAt(ref.offset),
		Reference: ref.text,
		Reason:    "the config provider has no such value",
	}

	isBuiltIn := class == envProvider || class == fileProvider || class == directoryProvider
	switch {
	case class == "":
		u.Reason = "config.providers does not list the provider " + ref.provider
		u.Hint = "add " + ref.provider + " to config.providers and set config.providers." + ref.provider + ".class"
	case !isBuiltIn:
		u.Class = class
		u.Reason = "kraftctl cannot run " + class
		u.Hint = "use one of Kafka's built-in config providers"
	case c.opts.Shared:
		u.Reason = fsx.ErrSharedConfig.Error()
		u.Hint = "make the configuration file writable only by its owner (chmod go-w)"
	case c.opts.User != "":
		u.Reason = "no value was found when reading as " + c.opts.User + ", the node's user"
		u.Hint = "run this command as " + c.opts.User + " with the node's environment variables and files"
	case class == envProvider:
		u.Hint = "run this command with the same environment variables as the node"
	default:
		u.Hint = "add the value to the file or directory that the reference names"
	}
	return u
}
