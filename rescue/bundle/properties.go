package bundle

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file adds configuration files to a bundle and redacts them.

// propertiesWhitespace contains the characters that java.util.Properties skips.
const propertiesWhitespace = " \t\f"

// Config is a node's configuration: a properties file, or a list of environment variables.
type Config struct {
	Source string // the path it was read from
	Data   []byte
}

// addConfig redacts a configuration file and adds it to the bundle.
func (b *Bundle) addConfig(c Config) error {
	folder, err := folderForConfig(c.Data)
	if err != nil {
		return fault.New(fault.Usage,
			"pass the node's server.properties, or its environment variables (docker exec NODE env > node.env)",
			"%s: %w", c.Source, err)
	}

	slashedSource := strings.ReplaceAll(c.Source, `\`, "/") // may be a Windows path
	preferredName := path.Join(folder, path.Base(slashedSource))
	ext := path.Ext(preferredName)
	name := b.reserveName(strings.TrimSuffix(preferredName, ext), ext)

	masked, secretLines, err := b.redactor.maskProperties(c.Data, name)
	if err != nil {
		return err
	}
	report := b.addFileReport(name, c.Source, "line")
	report.Secrets = secretLines
	b.addFile(name, source.Bytes(masked, b.opts.Created))
	return nil
}

// yamlSyntax matches a YAML document marker ("---"), a list item ("- name"), or a key
// without a value ("services:" or "data: |") that is followed by an indented line.
var yamlSyntax = text.LazyRegexp(`(?m)^---\s*$|^[ \t]*- |^[ \t]*[\w.\-]+:[ \t]*[|>]?[+\-]?\r?\n[ \t]+[^\s#!]`)

// folderForConfig returns the folder in the bundle for a configuration file, based on the
// node ID that it sets. It returns an error if data is not a Kafka configuration, because
// the secrets in other files cannot be identified.
func folderForConfig(data []byte) (string, error) {
	isBinary := bytes.IndexByte(data, 0) >= 0
	isPEM := bytes.HasPrefix(bytes.TrimSpace(data), []byte("-----BEGIN"))
	if isBinary || isPEM {
		return "", errors.New("not a properties file; keys and keystores cannot be included in a bundle")
	}
	if yamlSyntax().Match(data) {
		return "", errors.New("YAML files cannot be included because kraftctl cannot identify the secrets in them")
	}
	entries, err := java.ScanProperties(data)
	if err != nil {
		return "", err
	}

	if !slices.ContainsFunc(entries, isKafkaSetting) {
		return "", errors.New("the file contains no Kafka settings, so kraftctl cannot identify the secrets in it")
	}

	if id, ok := configuredNodeID(entries); ok {
		return fmt.Sprintf("node-%d/config", id), nil
	}
	return configFolder, nil
}

// isKafkaSetting reports whether any Kafka version defines the key of entry.
func isKafkaSetting(entry java.Entry) bool {
	_, ok := release.ConfigKeyReleases(toConfigKey(entry.Key))
	return ok
}

// configuredNodeID returns the last valid node.id in entries, or else the first valid
// broker.id. It reports whether there is one.
func configuredNodeID(entries []java.Entry) (id int64, found bool) {
	for _, entry := range entries {
		key := toConfigKey(entry.Key)
		isFallback := key == "broker.id" && !found
		if key != "node.id" && !isFallback {
			continue
		}

		value, err := strconv.ParseInt(strings.TrimSpace(entry.Value), 10, 32)
		if err == nil && value >= 0 {
			id = value
			found = true
		}
	}
	return id, found
}

// maskProperties replaces the secret values in a properties file and removes the text of
// its comments, which may also contain secrets. Line numbers and all other bytes are
// preserved. It returns the result and the number of lines that had a secret.
func (r *redactor) maskProperties(data []byte, fileName string) (masked []byte, secretLines int, err error) {
	entries, err := java.ScanProperties(data)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", fileName, err)
	}
	lines := java.Lines(data)

	// If a secret spans lines without a backslash, its later lines are parsed as keys.
	// These lines are called fragments.
	isFragment := config.SecretFragments(data) // by 1-based line number

	for _, entry := range entries {
		isSecret := r.isSensitiveKey(toConfigKey(entry.Key)) || containsSecret(entry.Value)
		if !isSecret {
			continue
		}
		lineCount := r.maskEntry(lines, entry, fileName)
		if !isFragment[entry.KeyPos.Line] { // Fragments are counted below.
			secretLines += lineCount
		}
	}

	for i, line := range lines {
		if isFragment[i+1] {
			line.Text = maskFragment(line)
			secretLines++
		}
		content := bytes.TrimLeft(line.Text, propertiesWhitespace)
		if line.Comment && len(content) > 0 {
			line.Text = content[:1] // Keep only the # or !.
		}
		masked = append(masked, line.Text...)
		masked = append(masked, line.End...)
	}
	return masked, secretLines, nil
}

// maskFragment returns the replacement for a line whose key may be part of a secret. The
// indentation and the continuation are kept, so that the file has the same entries.
func maskFragment(line java.Line) []byte {
	indent := len(line.Text) - len(bytes.TrimLeft(line.Text, propertiesWhitespace))
	masked := slices.Concat(line.Text[:indent], []byte(Marker))
	if line.Continues {
		masked = append(masked, '\\')
	}
	return masked
}

// maskEntry replaces the value of entry in lines, and adds the value to r.secrets. It
// returns the number of lines that it changed.
func (r *redactor) maskEntry(lines []java.Line, entry java.Entry, fileName string) int {
	masked := maskValue(entry.Value)
	if masked == entry.Value {
		return 0
	}

	valueLines := linesOfValue(lines, entry)
	firstLine := valueLines[0].Text
	valueStart := columnOffset(firstLine, entry.ValuePos.Column)

	key := toConfigKey(entry.Key)
	origin := fmt.Sprintf("%s on line %d of %s", entry.Key, entry.ValuePos.Line, fileName)
	if isCertainlySecret(key, entry.Value) {
		r.secrets.addWithEmbedded(entry.Value, origin)
	}
	// The raw value differs if it has escapes or UTF-8, which Java decodes as Latin-1.
	raw := string(firstLine[valueStart:])
	if len(valueLines) == 1 && isCertainlySecret(key, raw) {
		r.secrets.addWithEmbedded(raw, origin)
	}

	// Escape only when necessary, so that provider references remain searchable.
	if strings.ContainsFunc(masked, needsEscaping) {
		masked = java.EscapeValue(masked, java.ToStream)
	}
	replaceLines(valueLines, slices.Concat(firstLine[:valueStart], []byte(masked)))
	return len(valueLines)
}

// linesOfValue returns the subslice of lines that contains the value of entry.
func linesOfValue(lines []java.Line, entry java.Entry) []java.Line {
	// Line numbers start at 1.
	first := entry.ValuePos.Line - 1
	last := entry.KeyPos.Line - 1
	for lines[last].Continues && last+1 < len(lines) {
		last++
	}
	return lines[first : last+1]
}

// replaceLines sets the first of lines to content and blanks the others. The lines remain
// joined by backslashes, so that they still form one entry.
func replaceLines(lines []java.Line, content []byte) {
	for i := range lines {
		if i == 0 {
			lines[i].Text = content
		} else {
			// An empty line between a CR and an LF would turn them into one line ending.
			lines[i].Text = []byte{' '}
		}
		if i < len(lines)-1 {
			lines[i].Text = append(lines[i].Text, '\\')
		}
	}
}

// needsEscaping reports whether r is a backslash or is not printable ASCII.
func needsEscaping(r rune) bool {
	return r < ' ' || r > '~' || r == '\\'
}

// toConfigKey converts an environment variable of a Kafka container to its configuration key
// (KIP-975), such as KAFKA_SSL_KEY_PASSWORD to ssl.key.password. Other names are unchanged.
func toConfigKey(name string) string {
	variable, ok := strings.CutPrefix(name, "KAFKA_")
	if !ok {
		return name
	}
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(variable))
}

// columnOffset converts a 1-based column, counted in characters, to a byte offset in line.
func columnOffset(line []byte, column int) int {
	offset := 0
	for current := 1; current < column && offset < len(line); current++ {
		_, size := utf8.DecodeRune(line[offset:])
		offset += size
	}
	return offset
}
