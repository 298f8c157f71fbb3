// Command facts updates the tables of kraft/release from a released Kafka jar. It is run
// by "make facts KAFKA=4.5.0".
//
// Usage:
//
//	facts TABLE < FACTS
//	facts -is-newest VERSION
//
// The first form reads the output of KafkaFacts.java. It replaces the server.properties
// keys of that release in the file TABLE, and prints how the hand-written tables differ
// from the release. The second form prints whether VERSION belongs to the newest release
// line.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/format"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func main() {
	if err := run(os.Args[1:], os.Stdin, os.Stdout); err != nil {
		log.Fatal("facts: ", err)
	}
}

func run(args []string, in io.Reader, out io.Writer) error {
	if len(args) == 2 && args[0] == "-is-newest" {
		r, err := release.Parse(args[1])
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(out, r == release.Newest())
		return err
	}

	if len(args) != 1 {
		return errors.New("usage: facts TABLE < FACTS, or facts -is-newest VERSION")
	}

	f, err := readFacts(in)
	if err != nil {
		return err
	}
	table, err := f.generateTable()
	if err != nil {
		return err
	}
	if err := os.WriteFile(args[0], table, 0o644); err != nil {
		return err
	}
	return f.compare(out)
}

// facts is the output of KafkaFacts.java for one Kafka version.
type facts struct {
	Version string          `json:"version"`
	Commit  string          `json:"commit"`
	Keys    map[string]*key `json:"keys"`
	Facts   []string        `json:"facts"`

	release release.Release
}

// key is the definition of a configuration key, as KafkaFacts.java prints it.
type key struct {
	Order     int      `json:"def_order"` // the position in the release's ConfigDef
	Type      string   `json:"type"`
	Required  bool     `json:"required"`
	Default   *string  `json:"default"`
	Internal  bool     `json:"internal"`
	Mode      string   `json:"dynamic_update_mode"`
	Topic     []string `json:"topic_configs"`
	Validator struct {
		Class        string   `json:"class"`
		Text         string   `json:"text"`
		Min          string   `json:"min"`
		Max          string   `json:"max"`
		Values       []string `json:"values"`
		EmptyAllowed *bool    `json:"empty_allowed"`
	} `json:"validator"`

	row release.ConfigKey
}

// readFacts parses the output of KafkaFacts.java and translates its keys.
func readFacts(in io.Reader) (*facts, error) {
	var f facts
	err := json.NewDecoder(in).Decode(&f)
	if err != nil {
		return nil, fmt.Errorf("cannot read the output of KafkaFacts.java: %w", err)
	}
	for name, k := range f.Keys {
		if err := k.translate(name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	f.release, err = release.Parse(f.Version)
	return &f, err
}

// validators maps Kafka's validators to checks. A validator matches by the suffix of its
// class name and, for lambdas, by the prefix of its description.
var validators = []struct {
	class, text string
	check       release.ConfigCheck
}{
	{class: "$Range", check: release.CheckRange},
	{class: "$CaseInsensitiveValidString", check: release.CheckValidStringFold},
	{class: "$ValidString", check: release.CheckValidString},
	{class: "$ValidList", check: release.CheckValidList},
	{class: "$NonEmptyString", check: release.CheckNonEmpty},
	{class: "$NonNullValidator", check: release.CheckNonNull},
	{class: "$ControllerQuorumVotersValidator", check: release.CheckVoters},
	{class: "$ControllerQuorumBootstrapServersValidator", check: release.CheckBootstrap},
	{class: ".MetadataVersionValidator", check: release.CheckMetadataVersion},
	{class: ".CompressionType$1$1", check: release.CheckGzipLevel},
	{class: "$LambdaValidator", text: "[1,...,9] or -1", check: release.CheckGzipLevel},
	{class: "$LambdaValidator", text: "The default value of -1 means", check: release.CheckPoolSize},
}

// updateModes maps Kafka's names of the update modes to their constants.
var updateModes = map[string]release.UpdateMode{
	"read-only":    release.ReadOnly,
	"per-broker":   release.PerBroker,
	"cluster-wide": release.ClusterWide,
}

// translate sets k.row from the other fields of k.
func (k *key) translate(name string) error {
	configType, err := parseType(k.Type)
	if err != nil {
		return err
	}
	mode, ok := updateModes[k.Mode]
	if !ok {
		return fmt.Errorf("unknown update mode %q", k.Mode)
	}
	v := &k.Validator
	check, err := parseValidator(v.Class, v.Text)
	if err != nil {
		return err
	}

	k.row = release.ConfigKey{
		Name:     name,
		Type:     configType,
		Check:    check,
		Min:      v.Min,
		Max:      v.Max,
		Values:   strings.Join(v.Values, ", "),
		Internal: k.Internal,
		Mode:     mode,
		Topic:    strings.Join(k.Topic, " "),
	}
	switch {
	case k.Required:
		k.row.Kind = release.DefaultRequired
	case k.Default == nil:
		k.row.Kind = release.DefaultNull
	default:
		k.row.Default = *k.Default
	}

	if check == release.CheckMetadataVersion {
		k.row.Values = strings.Trim(v.Text, "[]")
	}
	if v.EmptyAllowed != nil {
		k.row.Check = release.CheckDistinctList
		k.row.EmptyAllowed = *v.EmptyAllowed
	}
	return nil
}

// parseType returns the type with Kafka's name, such as "INT".
func parseType(name string) (release.ConfigType, error) {
	for t := release.TypeString; t <= release.TypeClass; t++ {
		if t.String() == name {
			return t, nil
		}
	}
	return 0, fmt.Errorf("unknown type %q", name)
}

// parseValidator returns the check for a validator. An empty class means no validator.
func parseValidator(class, description string) (release.ConfigCheck, error) {
	if class == "" {
		return release.CheckNone, nil
	}
	for _, v := range validators {
		if strings.HasSuffix(class, v.class) && strings.HasPrefix(description, v.text) {
			return v.check, nil
		}
	}
	return release.CheckNone, fmt.Errorf("unknown validator %s: %s", class, description)
}

// compare prints the facts that the hand-written tables lack, and those that the tables
// have but the release does not.
func (f *facts) compare(out io.Writer) error {
	if f.Version == f.release.Observed() && f.Commit != f.release.Commit() {
		fmt.Fprintln(out, "missing: commit", f.Commit)
	}

	ours := knownFacts(f.release)
	for _, fact := range f.Facts {
		if !slices.Contains(ours, fact) {
			fmt.Fprintln(out, "missing:", fact)
		}
	}
	for _, fact := range ours {
		if !slices.Contains(f.Facts, fact) {
			fmt.Fprintln(out, "wrong:  ", fact)
		}
	}
	return nil
}

// knownFacts returns the content of the hand-written tables for r, in the format of
// KafkaFacts.java.
func knownFacts(r release.Release) []string {
	var facts []string
	add := func(stable bool, format string, args ...any) {
		fact := fmt.Sprintf(format, args...)
		if !stable {
			fact += " unstable"
		}
		facts = append(facts, fact)
	}

	for _, v := range r.MetadataVersions() {
		add(v.Stable(r), "metadata.version %d %s", v.Level, v.Name)
	}

	for _, f := range r.Features() {
		for level := int16(1); ; level++ {
			if _, known := f.Level(r, level, true /* unstable */); !known {
				break
			}
			_, stable := f.Level(r, level, false /* unstable */)
			add(stable, "feature %s %d", f.Name, level)
		}
	}

	for _, t := range metadata.Types() {
		if version, known := t.HighestIn(r); known {
			facts = append(facts, fmt.Sprintf("record %s up to version %d", t.DumpName, version))
		}
	}
	for _, name := range release.TopicConfigs.Names(r) {
		facts = append(facts, fmt.Sprintf("topic config %s", name))
	}
	for _, name := range release.GroupConfigs.Names(r) {
		facts = append(facts, fmt.Sprintf("group config %s", name))
	}
	return facts
}

const header = `// Code generated by cmd/internal/gen/facts; DO NOT EDIT.

package release

`

// lookup returns the definition of a key in r and its position in the ConfigDef, or nil
// and -1. It uses f for the release that is being replaced, and the current table for the
// others.
func (f *facts) lookup(r release.Release, name string) (*release.ConfigKey, int) {
	if r == f.release {
		if k := f.Keys[name]; k != nil {
			return &k.row, k.Order
		}
	} else if k, ok := release.LookupConfigKey(r, name); ok {
		return k, slices.Index(release.ConfigKeys(r), k)
	}
	return nil, -1
}

// generateTable returns the source of the table of configuration keys. The keys of
// f.release come from f, and those of the other releases are unchanged.
func (f *facts) generateTable() ([]byte, error) {
	names := slices.Collect(maps.Keys(f.Keys))
	for _, r := range release.All() {
		for _, k := range release.ConfigKeys(r) {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)

	// orders[r][position] is the row number of a key, as an element of a Go literal.
	orders := make([][]string, len(release.All()))
	for r := range orders {
		orders[r] = make([]string, len(names))
	}

	// Consecutive releases with the same definition of a key share a row.
	var rows []tableRow
	for _, name := range slices.Compact(names) {
		previous := ""
		for _, r := range release.All() {
			k, position := f.lookup(r, name)
			if k == nil {
				previous = ""
				continue
			}
			if fields := formatFields(k); fields != previous {
				rows = append(rows, tableRow{name: name, since: r, fields: fields})
				previous = fields
			}
			last := len(rows) - 1
			rows[last].until = r
			orders[r][position] = fmt.Sprintf("%d, ", last)
		}
	}
	return formatTable(rows, orders)
}

// tableRow is the definition of a key in a range of releases.
type tableRow struct {
	name         string
	since, until release.Release
	fields       string // the result of formatFields
}

// formatTable returns the Go source that declares the rows and their order in each release.
func formatTable(rows []tableRow, orders [][]string) ([]byte, error) {
	var out bytes.Buffer
	out.WriteString(header)
	out.WriteString("// configKeys has the rows of each key, sorted by name and then by release.\n")
	out.WriteString("var configKeys = [...]ConfigKey{\n")
	for _, row := range rows {
		fmt.Fprintf(&out, "{Name: %q, Range: Range{%s, %s}, %s},\n",
			row.name, constant(row.since), constant(row.until), row.fields)
	}
	out.WriteString("}\n\n")

	out.WriteString("// configKeyOrder has, for each release, the rows of its keys in the order of its configDef.\n")
	out.WriteString("var configKeyOrder = [...][]int16{\n")
	for r, order := range orders {
		fmt.Fprintf(&out, "%d: {%s},\n", r, strings.Join(order, ""))
	}
	out.WriteString("}\n")
	return format.Source(out.Bytes())
}

// formatFields returns the fields of k, except for its name and range, as the elements of
// a Go literal.
func formatFields(k *release.ConfigKey) string {
	kind := k.Type.String()
	list := []string{"Type: Type" + kind[:1] + strings.ToLower(kind[1:])}
	addIf := func(given bool, format string, args ...any) {
		if given {
			list = append(list, fmt.Sprintf(format, args...))
		}
	}
	addIf(k.Kind == release.DefaultRequired, "Kind: DefaultRequired")
	addIf(k.Kind == release.DefaultNull, "Kind: DefaultNull")
	addIf(k.Default != "", "Default: %q", k.Default)
	addIf(k.Check != release.CheckNone, "Check: Check%s", k.Check)
	addIf(k.Min != "", "Min: %q", k.Min)
	addIf(k.Max != "", "Max: %q", k.Max)
	addIf(k.Values != "", "Values: %q", k.Values)
	addIf(k.EmptyAllowed, "EmptyAllowed: true")
	addIf(k.Internal, "Internal: true")
	addIf(k.Mode == release.PerBroker, "Mode: PerBroker")
	addIf(k.Mode == release.ClusterWide, "Mode: ClusterWide")
	addIf(k.Topic != "", "Topic: %q", k.Topic)
	return strings.Join(list, ", ")
}

// constant returns the name of the Go constant for r, such as "V3_9".
func constant(r release.Release) string { return "V" + strings.ReplaceAll(r.String(), ".", "_") }
