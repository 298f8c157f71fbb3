package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Verdict sums a report up.
type Verdict string

const (
	Loads         Verdict = "loads"             // the release starts on the directory and has everything that is in it
	LoadsIgnoring Verdict = "loads-but-ignores" // the release starts, but does not see something that matters
	Damaged       Verdict = "damaged"           // nothing but damage in the files stands in the way
	Fails         Verdict = "does-not-load"     // the release does not start on the directory
	// MustNot means that the release would start, and the node must not: it would never get ready, or lose something.
	MustNot Verdict = "must-not-start"
)

// Effect is what a finding means for the node.
type Effect string

const (
	Stops  Effect = "stops"   // the node ends, or never gets ready
	Harms  Effect = "harms"   // the node starts, and never gets ready, or something is lost elsewhere
	Breaks Effect = "damaged" // a file is damaged; what is lost depends on where
	Hides  Effect = "ignored" // the node starts without something that is in the directory
	Note   Effect = "note"    // for what is worth knowing, and no obstacle
)

// Role is the role of a node that a finding holds for.
type Role string

const (
	AnyRole Role = "any" // every node, whatever process.roles says
	// ControllerRole is nodes whose process.roles has controller, also combined ones. A broker of its own logs the fault and
	// never gets ready.
	ControllerRole Role = "controller"
)

// Report is what was found out about one directory and one release. Its JSON form is stable: version 1.
type Report struct {
	Version int `json:"version"`
	// Directory is how messages call the log directory, Release the line asked about, and Observed the patch release whose
	// starts the rules come from.
	Directory string    `json:"directory"`
	Release   string    `json:"kafkaVersion"`
	Observed  string    `json:"observed"`
	Verdict   Verdict   `json:"verdict"`
	NodeID    *int32    `json:"nodeId,omitempty"`
	ClusterID string    `json:"clusterId,omitempty"`
	Reads     Reads     `json:"reads"`    // what the release would load
	Features  []Feature `json:"features"` // the levels the release would find, by name
	Findings  []Finding `json:"findings"` // in the order in which the node finds them
	Files     []FileUse `json:"files"`    // says of each file what the release makes of it
	Steps     []Step    `json:"steps"`
	Raises    []Raise   `json:"raises"` // the levels that can be raised once all nodes run the release

	snapshotConfigs map[string]map[string]string
}

// SnapshotConfigs returns the dynamic broker configs in the snapshot that the release loads.
// resource is a broker ID, or "" for the cluster-wide defaults. The result contains secrets.
func (r *Report) SnapshotConfigs(resource string) map[string]string {
	return r.snapshotConfigs[resource]
}

// Reads is what a release loads of a directory.
type Reads struct {
	Snapshot string `json:"snapshot,omitempty"` // the snapshot it begins with, "" for none
	// FirstOffset and EndOffset bound what it reads of the log; the end is exclusive. Both are 0 when there is no log.
	FirstOffset int64 `json:"firstOffset"`
	EndOffset   int64 `json:"endOffset"`
	Records     int64 `json:"recordCount"` // counts the metadata records in it
	// Bootstrap says where the first records of an empty log come from: a file; "default", the release's own; "leader", as the
	// node is a broker of its own or a controller that joins a quorum; "elsewhere", as this is not the node's metadata directory. "" when the log has some.
	Bootstrap string `json:"bootstrap,omitempty"`
}

// Feature is a feature level that the release would find.
type Feature struct {
	Name        string `json:"name"`
	Level       int16  `json:"level"`
	VersionName string `json:"metadataVersion,omitempty"` // the name of a metadata.version level, such as 3.9-IV0
	// Lowest and Highest are the levels the release supports; both are 0 for a feature it does not know.
	Lowest  int16 `json:"lowest"`
	Highest int16 `json:"highest"`
}

// Finding is something about the directory that matters to the release. Its Offset is that of the first record concerned, nil when no record
// is meant or it has none of its own, as in a snapshot.
type Finding struct {
	finding.Finding
	// Effect decides the Severity.
	Effect     Effect `json:"effect"`
	Role       Role   `json:"role"`
	Count      int64  `json:"recordCount,omitempty"`
	LastOffset *int64 `json:"lastOffset,omitempty"`
	// Type and RecordVersion are those of the records; Feature and Level those of a feature level.
	Type          string `json:"recordType,omitempty"`
	RecordVersion *int16 `json:"recordVersion,omitempty"`
	Feature       string `json:"feature,omitempty"`
	Level         *int16 `json:"level,omitempty"`
	// Log are texts of the node's own log, of which at least one appears.
	// Two of Kafka's threads race for the same record, and the one that loses may say nothing.
	Log     []string `json:"kafkaMessages,omitempty"`
	Details []string `json:"hidden,omitempty"` // what is hidden, one thing a line

	rule *rule
	// isAboutVersion is true for a valid meta.properties whose version the release rejects.
	isAboutVersion bool
	phase          phase
	place          int64
	batch          int64
}

// DependsOnVersion reports whether another Kafka version might not have the problem.
func (f Finding) DependsOnVersion() bool {
	isCorrupt := f.Effect == Breaks || f.rule == bootstrapDamaged
	lacksIdentity := f.rule == metaProperties && !f.isAboutVersion
	return !isCorrupt && !lacksIdentity
}

// FileUse is what the release makes of a file.
type FileUse struct {
	File string `json:"file"`
	Use  string `json:"use"` // "read", "ignored", "misread" or "missing"
	Why  string `json:"why"`
}

// Step is something to do.
type Step struct {
	Command string `json:"command,omitempty"` // a command line, "" when the text says it all
	Risk    string `json:"risk"`              // "safe", "loses" or "impossible"
	Text    string `json:"text"`
}

const (
	Safe       = "safe"
	Loses      = "loses"
	Impossible = "impossible"
)

// Raise is a feature whose level can be raised after the upgrade.
type Raise struct {
	Name string `json:"name"`
	From int16  `json:"fromLevel"`
	To   int16  `json:"toLevel"`
	Back bool   `json:"canBeLowered"` // whether the level can be lowered again
	// BlockedBy are controllers that no longer vote, and whose registrations keep Kafka from raising the level.
	BlockedBy []int32 `json:"blockedBy,omitempty"`
}

// phase orders findings as the node finds them.
type phase int8

const (
	atDirectory phase = iota
	atBootstrap
	atQuorum
	atScan
	atReplay
	atEnd
)

var severities = map[Effect]finding.Severity{
	Stops: finding.Error, Harms: finding.Error, Breaks: finding.Error, Hides: finding.Warning, Note: finding.Info,
}

// verdicts are what each effect makes of a directory, the worst first.
var verdicts = []struct {
	effect  Effect
	verdict Verdict
}{{Stops, Fails}, {Harms, MustNot}, {Breaks, Damaged}, {Hides, LoadsIgnoring}}

// decisive returns the first finding that the verdict rests on; nil when the release loads everything.
func (r *Report) decisive() (*Finding, Verdict) {
	for _, v := range verdicts {
		if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Effect == v.effect }); i >= 0 {
			return &r.Findings[i], v.verdict
		}
	}
	return nil, Loads
}

// Add adds what is known of the node besides its metadata directory, unless the report has it.
func (r *Report) Add(findings []finding.Finding) {
	for _, f := range findings {
		if f.Severity < finding.Error || slices.ContainsFunc(r.Findings, func(own Finding) bool { return own.Rule == f.Rule }) {
			continue
		}
		r.Findings = append([]Finding{{Finding: f, Effect: Harms, Role: AnyRole}}, r.Findings...)
		r.Steps = append([]Step{{Risk: Safe, Text: f.Fix}}, r.Steps...)
	}
	_, r.Verdict = r.decisive()
}

var verdictWords = map[Verdict]string{
	Loads:         "loads",
	LoadsIgnoring: "LOADS, BUT IGNORES METADATA",
	Damaged:       "HAS DAMAGED FILES",
	Fails:         "DOES NOT LOAD",
	MustNot:       "UNSAFE TO START",
}

// effectLabels name the effects in the text report. JSON has the Effect values themselves.
var effectLabels = map[Effect]string{
	Stops:  "fatal",
	Harms:  "unsafe",
	Breaks: "damaged",
	Hides:  "warning",
	Note:   "note",
}

// Text returns the report for people.
func (r *Report) Text() string {
	r = text.Escaped(r)
	var b strings.Builder
	fmt.Fprintf(&b, "%s on Kafka %s: %s\n%s", r.name(), r.Release, verdictWords[r.Verdict], r.Reads.text())
	r.findings(&b)
	text.Table(&b, "\nFeature levels\n", "", r.Features, func(f Feature) string {
		verdict, can := "", image.Range{Min: f.Lowest, Max: f.Highest}
		switch {
		case f.Level > can.Max:
			verdict = "too high"
		case f.Level < can.Min:
			verdict = "too low"
		}
		return fmt.Sprintf("  %s\t%s\tKafka %s supports %s\t%s", f.Name, levelText(f.Name, f.Level), r.Release, levelsText(can), verdict)
	})
	filesTitle := fmt.Sprintf("\nFiles, and how Kafka %s would use them at startup\n", r.Release)
	text.Table(&b, filesTitle, "", r.shownFiles(), func(f FileUse) string { return fmt.Sprintf("  %s\t%s\t%s", f.Use, f.File, f.Why) })
	for i, s := range r.Steps {
		if i == 0 {
			b.WriteString("\nWhat to do\n")
		}
		fmt.Fprintf(&b, "  %d. %s\n", i+1, s.Text)
		switch s.Risk {
		case Loses:
			b.WriteString("     Warning: this step loses data or features.\n")
		case Impossible:
			b.WriteString("     This command would therefore fail:\n")
		}
		if s.Command != "" {
			fmt.Fprintf(&b, "       %s\n", s.Command)
		}
	}
	title := fmt.Sprintf("\nOptional feature level upgrades, once all nodes run Kafka %s\n", r.Release)
	text.Table(&b, title, "", r.Raises, func(x Raise) string {
		back := "can be downgraded later"
		if !x.Back {
			back = "cannot be downgraded later"
		}
		return fmt.Sprintf("  %s\t%s → %s\t%s", x.Name, levelText(x.Name, x.From), levelText(x.Name, x.To), back)
	})
	if len(r.Raises) > 0 && len(r.Raises[0].BlockedBy) > 0 {
		gone := r.Raises[0].BlockedBy
		fmt.Fprintf(&b, "  Kafka will reject the upgrade because of the old registration of %s (no longer in the quorum).\n"+
			"  If a controller is permanently gone, format an empty controller with its node ID\n"+
			"  (kraftctl format --no-initial-controllers), start it once on Kafka %s, then stop it.\n",
			text.Nodes("controller", gone), r.Release)
	}
	if len(r.Raises) > 0 && r.Raises[0].Name == release.MetadataVersionFeature {
		fmt.Fprintf(&b, "  To upgrade metadata.version, run: %supgrade --feature metadata.version=%d\n", featuresTool, r.Raises[0].To)
	}
	for _, x := range r.Raises {
		if side := sideEffects[x.Name]; side != "" {
			fmt.Fprintf(&b, "  Upgrading %s %s\n", x.Name, side)
		}
	}
	return blanksAtEnd().ReplaceAllString(b.String(), "\n")
}

var blanksAtEnd = text.LazyRegexp(` +\n`)

// sideEffects are what else Kafka changes when a level rises.
var sideEffects = map[string]string{
	release.KRaftVersionFeature: "converts a static quorum to a dynamic quorum.\n" +
		"    Note that 'kafka-features.sh upgrade --release-version' includes this upgrade.",
	"eligible.leader.replicas.version": "sets the cluster-wide min.insync.replicas to the value in\n" +
		"    the active controller's server.properties (1 if unset). A downgrade does not revert min.insync.replicas.",
}

// Line returns the verdict of one release of several, and the first finding that it rests on.
func (r *Report) Line() string {
	r = text.Escaped(r)
	line := fmt.Sprintf("  %-4s  %-28s", r.Release, verdictWords[r.Verdict])
	if f, _ := r.decisive(); f != nil {
		line += "  " + f.where() + f.MessageWithEvidence()
	}
	return strings.TrimRight(line, " ") + "\n"
}

func (r *Report) name() string {
	var is []string
	if r.NodeID != nil {
		is = append(is, fmt.Sprintf("node %d", *r.NodeID))
	}
	if r.ClusterID != "" {
		is = append(is, "cluster "+r.ClusterID)
	}
	if len(is) == 0 {
		return r.Directory
	}
	return fmt.Sprintf("%s (%s)", r.Directory, strings.Join(is, ", "))
}

func (r Reads) text() string {
	var parts []string
	if r.Snapshot != "" {
		parts = append(parts, "snapshot "+r.Snapshot)
	}
	if r.EndOffset > r.FirstOffset {
		parts = append(parts, fmt.Sprintf("the metadata log from offset %d to %d", r.FirstOffset, r.EndOffset-1))
	}
	checked := ""
	if len(parts) > 0 {
		checked = fmt.Sprintf("  Checked %s (%s).\n", strings.Join(parts, " and "), text.Count(r.Records, "metadata record"))
	}

	const empty = "  The metadata log has no metadata records yet; "
	switch r.Bootstrap {
	case "":
		return checked
	case byDefault:
		return checked + empty + "Kafka would initialize it with default settings.\n"
	case byLeader:
		return checked + empty + fromLeader + ".\n"
	case elsewhere:
		return checked + "  No metadata records were checked, because this is not the node's metadata log directory.\n"
	}
	return checked + empty + "Kafka would initialize it from " + r.Bootstrap + ".\n"
}

// endsWhom says for which roles a finding is the end.
var endsWhom = map[string]string{
	featureLevel.Slug: "A controller or combined node will exit. A broker-only node will log a fault and never " +
		"become ready.",
	bootstrapLevel.Slug: "A controller that bootstraps a cluster will exit. Broker-only nodes and controllers that " +
		"join an existing cluster do not use this file. Pass --config to check which applies.",
}

func (r *Report) findings(b *strings.Builder) {
	if len(r.Findings) > 0 {
		b.WriteString("\nFindings, in the order that Kafka encounters them\n")
	}
	seen := map[string]bool{}
	for i := range r.Findings {
		f := &r.Findings[i]
		fmt.Fprintf(b, "  %-8s ", effectLabels[f.Effect])
		if where := f.where(); where != "" {
			fmt.Fprintf(b, "%s\n           ", strings.TrimSpace(where))
		}
		fmt.Fprintln(b, f.Message)
		lines := f.Evidence
		if f.Rule == recordsIgnored.Slug {
			lines = append(slices.Clone(lines), "the node would start without this metadata:")
		}
		for _, line := range slices.Concat(lines, f.Details) {
			fmt.Fprintf(b, "             %s\n", line)
		}
		if f.Effect == Harms {
			fmt.Fprintf(b, "           %s\n", f.Why)
		}
		if len(f.Log) > 0 {
			fmt.Fprintf(b, "           Kafka will log: %s\n", strings.Join(f.Log, "\n                       or: "))
		}
		if who := endsWhom[f.Rule]; who != "" && f.Role == ControllerRole && !seen[who] {
			seen[who] = true
			fmt.Fprintf(b, "           %s\n", who)
		}
	}
}

// WithLocation returns the finding for use outside a report. If the finding is about
// particular records, their location is the first line of evidence.
func (f *Finding) WithLocation() finding.Finding {
	located := f.Finding
	if f.Offset != nil || f.Count > 1 {
		location := "in " + strings.TrimSuffix(f.where(), ": ")
		located.Evidence = slices.Concat([]string{location}, f.Evidence)
	}
	return located
}

func (f *Finding) where() string {
	var parts []string
	if f.File != "" {
		parts = append(parts, f.File[strings.LastIndexByte(f.File, '/')+1:])
	}
	switch {
	case f.Offset != nil && f.LastOffset != nil && *f.LastOffset > *f.Offset:
		parts = append(parts, fmt.Sprintf("%s at offsets %d to %d", text.Count(f.Count, "record"), *f.Offset, *f.LastOffset))
	case f.Offset != nil:
		parts = append(parts, fmt.Sprintf("offset %d", *f.Offset))
	case f.Count > 1:
		parts = append(parts, text.Count(f.Count, "record"))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, ", ") + ": "
}

// shownFiles returns the files as the text has them: of those with the same use and reason the first three.
func (r *Report) shownFiles() []FileUse {
	const most = 3
	var shown []FileUse
	for i := 0; i < len(r.Files); {
		f, same := r.Files[i], 0
		for ; i < len(r.Files) && r.Files[i].Use == f.Use && r.Files[i].Why == f.Why; i++ {
			if same++; same <= most {
				shown = append(shown, FileUse{strings.TrimPrefix(r.Files[i].File, r.Directory+"/"), f.Use, f.Why})
			}
		}
		if same > most {
			shown = append(shown, FileUse{fmt.Sprintf("... and %d more", same-most), f.Use, f.Why})
		}
	}
	return shown
}
