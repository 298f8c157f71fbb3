// Facts keeps the tables of kraft/release equal to what released Kafka jars know. "make facts KAFKA=4.5.0" runs it:
//
//	facts TABLE < FACTS         replace the server.properties keys of one release in TABLE; print what the other tables lack
//	facts -is-newest VERSION    print whether VERSION belongs to the newest release line
//
// FACTS is what KafkaFacts.java prints.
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
	table, err := f.table()
	if err != nil {
		return err
	}
	if err := os.WriteFile(args[0], table, 0o644); err != nil {
		return err
	}
	return f.compare(out)
}

type facts struct {
	Version string          `json:"version"`
	Commit  string          `json:"commit"`
	Keys    map[string]*key `json:"keys"`
	Facts   []string        `json:"facts"`

	release release.Release
}

type key struct {
	Place     int      `json:"def_order"` // that in the release's configDef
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

// validators are the checks by the end of a validator's class, and by the beginning of its text where the class says nothing.
var validators = []struct {
	class, text string
	check       release.ConfigCheck
}{
	{"$Range", "", release.CheckRange},
	{"$CaseInsensitiveValidString", "", release.CheckValidStringFold},
	{"$ValidString", "", release.CheckValidString},
	{"$ValidList", "", release.CheckValidList},
	{"$NonEmptyString", "", release.CheckNonEmpty},
	{"$NonNullValidator", "", release.CheckNonNull},
	{"$ControllerQuorumVotersValidator", "", release.CheckVoters},
	{"$ControllerQuorumBootstrapServersValidator", "", release.CheckBootstrap},
	{".MetadataVersionValidator", "", release.CheckMetadataVersion},
	{".CompressionType$1$1", "", release.CheckGzipLevel},
	{"$LambdaValidator", "[1,...,9] or -1", release.CheckGzipLevel},
	{"$LambdaValidator", "The default value of -1 means", release.CheckPoolSize},
}

func (k *key) translate(name string) error {
	v := &k.Validator
	k.row = release.ConfigKey{Name: name, Min: v.Min, Max: v.Max, Values: strings.Join(v.Values, ", "), Internal: k.Internal, Topic: strings.Join(k.Topic, " ")}
	switch {
	case k.Required:
		k.row.Kind = release.DefaultRequired
	case k.Default == nil:
		k.row.Kind = release.DefaultNull
	default:
		k.row.Default = *k.Default
	}
	for k.row.Type.String() != k.Type {
		if k.row.Type == release.TypeClass {
			return fmt.Errorf("unknown type %q", k.Type)
		}
		k.row.Type++
	}
	var known bool
	if k.row.Mode, known = map[string]release.UpdateMode{"read-only": release.ReadOnly, "per-broker": release.PerBroker, "cluster-wide": release.ClusterWide}[k.Mode]; !known {
		return fmt.Errorf("unknown update mode %q", k.Mode)
	}
	for _, one := range validators {
		if k.row.Check == release.CheckNone && strings.HasSuffix(v.Class, one.class) && strings.HasPrefix(v.Text, one.text) {
			k.row.Check = one.check
		}
	}
	if v.Class != "" && k.row.Check == release.CheckNone {
		return fmt.Errorf("unknown validator %s: %s", v.Class, v.Text)
	}
	if k.row.Check == release.CheckMetadataVersion {
		k.row.Values = strings.Trim(v.Text, "[]")
	}
	if v.EmptyAllowed != nil {
		k.row.Check, k.row.EmptyAllowed = release.CheckDistinctList, *v.EmptyAllowed
	}
	return nil
}

// compare prints what the release knows and our tables do not, and the reverse.
func (f *facts) compare(out io.Writer) error {
	if f.Version == f.release.Observed() && f.Commit != f.release.Commit() {
		fmt.Fprintln(out, "missing: commit", f.Commit)
	}
	ours := tables(f.release)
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

// tables returns what our tables say of a release, in the words of KafkaFacts.java.
func tables(r release.Release) []string {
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
			if _, known := f.Level(r, level, true); !known {
				break
			}
			_, stable := f.Level(r, level, false)
			add(stable, "feature %s %d", f.Name, level)
		}
	}
	for _, t := range metadata.Types() {
		if version, known := t.HighestIn(r); known {
			add(true, "record %s up to version %d", t.DumpName, version)
		}
	}
	for _, name := range release.TopicConfigs.Names(r) {
		add(true, "topic config %s", name)
	}
	for _, name := range release.GroupConfigs.Names(r) {
		add(true, "group config %s", name)
	}
	return facts
}

const header = `// Code generated by cmd/internal/gen/facts; DO NOT EDIT.

package release

`

// lookup returns what a release says of a key, and the key's place in its configDef; -1 for a key it does not know.
func (f *facts) lookup(r release.Release, name string) (*release.ConfigKey, int) {
	if r == f.release {
		if k := f.Keys[name]; k != nil {
			return &k.row, k.Place
		}
	} else if k, ok := release.LookupConfigKey(r, name); ok {
		return k, slices.Index(release.ConfigKeys(r), k)
	}
	return nil, -1
}

// table returns the file with the keys of all releases: those of one are the facts', the others stay as they are.
func (f *facts) table() ([]byte, error) {
	names := slices.Collect(maps.Keys(f.Keys))
	for _, r := range release.All() {
		for _, k := range release.ConfigKeys(r) {
			names = append(names, k.Name)
		}
	}
	slices.Sort(names)
	var rows bytes.Buffer
	row, orders := 0, make([][]string, len(release.All()))
	for r := range orders {
		orders[r] = make([]string, len(names))
	}
	for _, name := range slices.Compact(names) {
		before := ""
		var since, until release.Release
		end := func() {
			if before != "" {
				fmt.Fprintf(&rows, "{Name: %q, Range: Range{%s, %s}, %s},\n", name, constant(since), constant(until), before)
				row++
			}
		}
		for _, r := range release.All() {
			now := ""
			k, place := f.lookup(r, name)
			if k != nil {
				now = fields(k)
			}
			if now != before {
				end()
				before, since = now, r
			}
			if until = r; k != nil {
				orders[r][place] = fmt.Sprintf("%d, ", row)
			}
		}
		end()
	}
	var out bytes.Buffer
	out.WriteString(header)
	fmt.Fprintf(&out, "// configKeys has the rows of each key, sorted by name and then by release.\nvar configKeys = [...]ConfigKey{\n%s}\n\n", &rows)
	out.WriteString("// configKeyOrder has, for each release, the rows of its keys in the order of its configDef.\nvar configKeyOrder = [...][]int16{\n")
	for r, order := range orders {
		fmt.Fprintf(&out, "%d: {%s},\n", r, strings.Join(order, ""))
	}
	out.WriteString("}\n")
	return format.Source(out.Bytes())
}

// fields returns those of a row in Go, without name, releases and number.
func fields(k *release.ConfigKey) string {
	kind := k.Type.String()
	list := []string{"Type: Type" + kind[:1] + strings.ToLower(kind[1:])}
	add := func(given bool, format string, args ...any) {
		if given {
			list = append(list, fmt.Sprintf(format, args...))
		}
	}
	add(k.Kind == release.DefaultRequired, "Kind: DefaultRequired")
	add(k.Kind == release.DefaultNull, "Kind: DefaultNull")
	add(k.Default != "", "Default: %q", k.Default)
	add(k.Check != release.CheckNone, "Check: Check%s", k.Check)
	add(k.Min != "", "Min: %q", k.Min)
	add(k.Max != "", "Max: %q", k.Max)
	add(k.Values != "", "Values: %q", k.Values)
	add(k.EmptyAllowed, "EmptyAllowed: true")
	add(k.Internal, "Internal: true")
	add(k.Mode == release.PerBroker, "Mode: PerBroker")
	add(k.Mode == release.ClusterWide, "Mode: ClusterWide")
	add(k.Topic != "", "Topic: %q", k.Topic)
	return strings.Join(list, ", ")
}

func constant(r release.Release) string { return "V" + strings.ReplaceAll(r.String(), ".", "_") }
