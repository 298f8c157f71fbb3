package format

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// chooseVersion settles the metadata.version: that of --release-version, of --feature, or the release's default.
func (p *planner) chooseVersion() error {
	r := p.Release
	text, asked := p.releaseVersion()
	level, byFeature := p.features[release.MetadataVersionFeature]
	version, known := r.LatestStableMetadataVersion(), true
	switch {
	case byFeature && asked && (p.in(release.ChoosesLevels) || p.ReleaseVersion != nil):
		return refuse("remove either --release-version or --feature",
			"--release-version and --feature %s both set the metadata.version", release.MetadataVersionFeature)
	case byFeature:
		text = fmt.Sprint(level)
		version, known = r.MetadataVersionAt(level)
	case asked:
		version, known = r.ParseMetadataVersion(text)
	case p.Node.UnstableFeatureVersions && p.in(release.ChoosesLevels):
		version = r.LatestMetadataVersion()
	}
	switch {
	case !known:
		return unknownVersion(r, text)
	case version.Level < release.LevelBootstrap:
		return refuse("use --release-version 3.3 or later",
			"metadata.version %s is too old for a new cluster", version.Name)
	case version.Stable(r) || p.in(release.FormatsByName):
	case !p.Node.UnstableFeatureVersions:
		return refuse(
			"use an earlier --release-version, or set unstable.feature.versions.enable=true (on a test cluster only)",
			"metadata.version %s is not ready for production in Kafka %s", version.Name, r)
	}
	p.MetadataVersion = version
	return nil
}

func unknownVersion(r release.Release, text string) error {
	return refuse(fmt.Sprintf("the latest stable metadata.version in this Kafka version is %s (the default)",
		r.LatestStableMetadataVersion().Name),
		"Kafka %s does not support metadata.version %s", r, text)
}

// requireOneDirectory refuses several log directories on a broker whose metadata.version has no directory IDs.
func (p *planner) requireOneDirectory() error {
	version := p.MetadataVersion
	if p.in(release.ChoosesLevels) || p.in(release.FormatsByName) || !p.Node.IsBroker() || len(p.Node.LogDirs) < 2 || version.Level >= release.LevelDirectories {
		return nil
	}
	return p.refuseKey("log.dirs", "use --release-version 3.7, or list only one directory in log.dirs",
		"metadata.version %s does not support multiple log directories on a broker", version.Name)
}

// parseFeature reads NAME=LEVEL as the storage tool does: the first equals sign separates, both sides are trimmed.
func parseFeature(text string) (name string, level int16, err error) {
	name, digits, _ := strings.Cut(text, "=")
	n, err := java.ParseInt(java.Trim(digits), 16)
	if err != nil {
		return "", 0, refuse("for example, --feature group.version=1",
			"invalid feature %q: must be NAME=LEVEL with a level from 0 to 32767", text)
	}
	return java.Trim(name), int16(n), nil
}

// readFeatures reads --feature; the last level given for a name counts. 3.8 does not allow it beside --release-version.
func (p *planner) readFeatures() error {
	if !p.in(release.ChoosesLevels) && len(p.Features) > 0 && p.ReleaseVersion != nil {
		return refuse("remove either --release-version or --feature",
			"Kafka %s does not allow --release-version together with --feature", p.Release)
	}
	p.features = map[string]int16{}
	for _, text := range p.Features {
		name, level, err := parseFeature(text)
		if err != nil {
			return err
		}
		p.features[name] = level
	}
	return nil
}

// chooseLevels settles the level of every feature (3.9 and later). kraft.version follows from the kind of quorum: 1 where the voters are kept in
// the log, 0 where they are configured.
func (p *planner) chooseLevels() error {
	if !p.in(release.ChoosesLevels) {
		return nil
	}
	r, version := p.Release, p.MetadataVersion.Level
	var kraft int16
	if len(p.Node.Voters) == 0 {
		kraft = 1
	}
	if level, asked := p.features[release.KRaftVersionFeature]; asked && level != kraft {
		return refuse("remove --feature kraft.version; the level is 0 if controller.quorum.voters is set (static "+
			"quorum) and 1 otherwise", "kraft.version=%d does not match the configured quorum type", level)
	}
	p.Levels = map[string]int16{}
	for _, f := range r.Features() {
		level, given := p.features[f.Name]
		if !given {
			level = f.Default(r, version)
		}
		p.Levels[f.Name] = level
	}
	p.Levels[release.KRaftVersionFeature] = kraft
	for _, name := range slices.Sorted(maps.Keys(p.features)) {
		if _, known := r.Feature(name); !known && name != release.MetadataVersionFeature {
			return unknownFeature(r, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.Levels)) {
		if err := checkLevel(r, name, p.Levels[name], version, p.Node.UnstableFeatureVersions); err != nil {
			return err
		}
	}
	return nil
}

func unknownFeature(r release.Release, name string) error {
	return refuse(fmt.Sprintf("run 'kraftctl version-mapping --kafka-version %s' to list the features",
		r), "Kafka %s does not support the feature %s", r, name)
}

// checkLevel refuses a level that the release does not know or that needs a newer metadata.version.
//
// Source: org.apache.kafka.server.common.Feature.featureVersion and validateVersion.
func checkLevel(r release.Release, name string, level, metadataVersion int16, unstable bool) error {
	if level == 0 {
		return nil
	}
	feature, _ := r.Feature(name)
	known, found := feature.Level(r, level, unstable)
	if !found {
		return refuse(fmt.Sprintf(
			"run 'kraftctl version-mapping --kafka-version %s' to list the default feature levels",
			r), "Kafka %s does not support level %d of %s", r, level, name)
	}
	base, _ := r.FeatureBase()
	if needed, _ := r.MetadataVersionAt(max(known.Needs, base.Level)); metadataVersion < needed.Level {
		return refuse("use a later --release-version", "%s=%d requires metadata.version %s or later",
			name, level, needed.Name)
	}
	return nil
}

// NamedLevel is a feature at a level.
type NamedLevel struct {
	Name    string `json:"name"`
	Level   int16  `json:"level"`
	Version string `json:"metadataVersion,omitempty"` // the full name of a level of metadata.version
}

// MetadataVersion returns a level of metadata.version.
func MetadataVersion(v release.MetadataVersion) NamedLevel {
	return NamedLevel{Name: release.MetadataVersionFeature, Level: v.Level, Version: v.Name}
}

func (l *NamedLevel) String() string {
	text := fmt.Sprintf("%s=%d", l.Name, l.Level)
	if l.Version != "" {
		text += " (" + l.Version + ")"
	}
	return text
}

// Mapping is the metadata.version a text means to a release, and the level every other feature gets with it. Its JSON form, and that of
// a [Dependency], is stable.
type Mapping struct {
	Text            string `json:"-"`               // the version as it was asked for; the full name when none was
	MetadataVersion string `json:"metadataVersion"` // what the text means, with its full name
	// Features are metadata.version and all others the release knows, in Kafka's order, those of level zero included.
	Features []NamedLevel `json:"features"`
}

// Lines returns the mapping as `kafka-storage version-mapping` prints it.
func (m *Mapping) Lines() []string {
	lines := []string{fmt.Sprintf("%s=%d (%s)", release.MetadataVersionFeature, m.Features[0].Level, m.Text)}
	for _, feature := range m.Features[1:] {
		lines = append(lines, feature.String())
	}
	return lines
}

// VersionMapping finds what a version text means to a release; nil is the release's default. Unstable versions are
// known by their full names.
//
// Source: kafka.tools.StorageTool.runVersionMappingCommand (KIP-1022).
func VersionMapping(r release.Release, text *string) (*Mapping, error) {
	version, known := r.LatestStableMetadataVersion(), true
	if text != nil {
		version, known = r.ParseMetadataVersion(*text)
	}
	if !known || version.Level < release.LevelKRaft {
		return nil, unknownVersion(r, *text)
	}
	m := &Mapping{Text: version.Name, MetadataVersion: version.Name, Features: []NamedLevel{MetadataVersion(version)}}
	if text != nil {
		m.Text = *text
	}
	for _, feature := range r.Features() {
		m.Features = append(m.Features, NamedLevel{Name: feature.Name, Level: feature.Default(r, version.Level)})
	}
	return m, nil
}

// Dependency is a level of a feature, and the levels without which it cannot be set.
type Dependency struct {
	NamedLevel
	Requires []NamedLevel `json:"requires"`
}

// Lines returns the dependency as `kafka-storage feature-dependencies` prints it.
func (d *Dependency) Lines() []string {
	if len(d.Requires) == 0 {
		return []string{d.String() + " has no dependencies."}
	}
	lines := []string{d.String() + " requires:"}
	for _, needed := range d.Requires {
		lines = append(lines, "    "+needed.String())
	}
	return lines
}

// Dependencies finds what a feature level, written NAME=LEVEL, depends on in a release. Levels that are not ready for
// production count as known.
//
// Source: kafka.tools.StorageTool.runFeatureDependenciesCommand (KIP-1022).
func Dependencies(r release.Release, text string) (*Dependency, error) {
	if r < release.V4_2 { // it splits the text, and drops empty parts at the end, but trims none
		text = strings.TrimRight(text, "=")
	}
	name, number, err := parseFeature(text)
	if err == nil && r < release.V4_2 && strings.Contains(text, " ") {
		err = refuse("remove the spaces from the --feature value", "invalid feature %q: must be NAME=LEVEL", text)
	}
	if err != nil {
		return nil, err
	}
	d := &Dependency{NamedLevel{Name: name, Level: number}, []NamedLevel{}}
	if name == release.MetadataVersionFeature {
		version, known := r.MetadataVersionAt(number)
		if !known || number < release.LevelKRaft {
			return nil, unknownVersion(r, fmt.Sprint(number))
		}
		d.Version = version.Name
		return d, nil
	}
	feature, known := r.Feature(name)
	if !known {
		return nil, unknownFeature(r, name)
	}
	level, known := feature.Level(r, number, true)
	if !known && number != 0 {
		return nil, checkLevel(r, name, number, 0, true)
	}
	if needed, found := r.MetadataVersionAt(level.Needs); found {
		d.Requires = append(d.Requires, MetadataVersion(needed))
	}
	return d, nil
}
