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

	name := path.Join(folder, path.Base(strings.ReplaceAll(c.Source, `\`, "/")))
	ext := path.Ext(name)
	name = b.reserveName(strings.TrimSuffix(name, ext), ext)

	masked, secretLines, err := b.redactor.maskProperties(c.Data, name)
	if err != nil {
		return err
	}
	b.newFileReport(name, c.Source, "line").Secrets = secretLines
	b.addFile(name, source.Bytes(masked, b.opts.Created))
	return nil
}

// yamlSyntax matches a YAML document marker, list item or nested block.
var yamlSyntax = text.LazyRegexp(`(?m)^---\s*$|^[ \t]*- |^[ \t]*[\w.\-]+:[ \t]*[|>]?[+\-]?\r?\n[ \t]+[^\s#!]`)

// folderForConfig returns the folder in the bundle for a configuration file, based on the
// node ID that it sets. It returns an error if data is not a Kafka configuration, because
// the secrets in other files cannot be identified.
func folderForConfig(data []byte) (string, error) {
	if bytes.IndexByte(data, 0) >= 0 || bytes.HasPrefix(bytes.TrimSpace(data), []byte("-----BEGIN")) {
		return "", errors.New("not a properties file; keys and keystores cannot be included in a bundle")
	}
	if yamlSyntax().Match(data) {
		return "", errors.New("YAML files cannot be included because kraftctl cannot identify the secrets in them")
	}
	entries, err := java.ScanProperties(data)
	if err != nil {
		return "", err
	}

	folder := configFolder
	hasKafkaKey := false
	for _, entry := range entries {
		key := toConfigKey(entry.Key)
		if _, isKafkaKey := release.ConfigKeyReleases(key); isKafkaKey {
			hasKafkaKey = true
		}

		// node.id takes precedence over broker.id.
		if key == "node.id" || (key == "broker.id" && folder == configFolder) {
			id, err := strconv.ParseInt(strings.TrimSpace(entry.Value), 10, 32)
			if err == nil && id >= 0 {
				folder = fmt.Sprintf("node-%d/config", id)
			}
		}
	}
	if !hasKafkaKey {
		return "", errors.New("the file contains no Kafka settings, so kraftctl cannot identify the secrets in it")
	}
	return folder, nil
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

	// A secret that spans lines without a backslash is parsed as additional keys.
	isFragment := config.SecretFragments(data) // by line number

	for _, entry := range entries {
		if !r.isSensitiveKey(toConfigKey(entry.Key)) && !containsSecret(entry.Value) {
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

// maskEntry replaces the value of entry in lines, and saves the value for the final scan.
// It returns the number of lines that it changed.
func (r *redactor) maskEntry(lines []java.Line, entry java.Entry, fileName string) int {
	masked := maskValue(entry.Value)
	if masked == entry.Value {
		return 0
	}

	first := entry.ValuePos.Line - 1
	last := entry.KeyPos.Line - 1
	for lines[last].Continues && last+1 < len(lines) {
		last++
	}
	firstLine := lines[first].Text
	valueStart := columnOffset(firstLine, entry.ValuePos.Column)

	key := toConfigKey(entry.Key)
	origin := fmt.Sprintf("%s on line %d of %s", entry.Key, first+1, fileName)
	if isCertainlySecret(key, entry.Value) {
		r.secrets.addWithEmbedded(entry.Value, origin)
	}
	// The raw value differs if it has escapes or UTF-8, which Java decodes as Latin-1.
	raw := string(firstLine[valueStart:])
	if first == last && isCertainlySecret(key, raw) {
		r.secrets.addWithEmbedded(raw, origin)
	}

	// Escape only when necessary, so that provider references remain searchable.
	if strings.ContainsFunc(masked, needsEscaping) {
		masked = java.EscapeValue(masked, java.ToStream)
	}

	content := slices.Concat(firstLine[:valueStart], []byte(masked))
	for i := first; i <= last; i++ {
		if i < last {
			content = append(content, '\\')
		}
		lines[i].Text = content

		// An empty line between a CR and an LF would turn them into one line ending.
		content = []byte{' '}
	}
	return last - first + 1
}

func needsEscaping(r rune) bool {
	return r < ' ' || r > '~' || r == '\\'
}

// toConfigKey converts an environment variable of a Kafka container to its configuration key
// (KIP-975), such as KAFKA_SSL_KEY_PASSWORD to ssl.key.password. Other names are unchanged.
func toConfigKey(name string) string {
	rest, ok := strings.CutPrefix(name, "KAFKA_")
	if !ok {
		return name
	}
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
}

// columnOffset converts a 1-based column, counted in characters, to a byte offset in line.
func columnOffset(line []byte, column int) int {
	offset := 0
	for ; column > 1 && offset < len(line); column-- {
		_, size := utf8.DecodeRune(line[offset:])
		offset += size
	}
	return offset
}
