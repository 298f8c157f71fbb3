package format

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file implements the version-mapping and feature-dependencies subcommands of
// kafka-storage (KIP-1022).

// NamedLevel is a feature and its level.
type NamedLevel struct {
	Name    string `json:"name"`
	Level   int16  `json:"level"`
	Version string `json:"metadataVersion,omitempty"` // for metadata.version, a name such as "3.9-IV0"
}

// MetadataVersion returns version as a level of the metadata.version feature.
func MetadataVersion(version release.MetadataVersion) NamedLevel {
	return NamedLevel{Name: release.MetadataVersionFeature, Level: version.Level, Version: version.Name}
}

// String returns NAME=LEVEL, followed by the version name in parentheses if there is one.
func (l NamedLevel) String() string {
	if l.Version != "" {
		return fmt.Sprintf("%s=%d (%s)", l.Name, l.Level, l.Version)
	}
	return fmt.Sprintf("%s=%d", l.Name, l.Level)
}

// Mapping is a metadata.version with the default levels of all other features. Its JSON
// form is stable.
type Mapping struct {
	Text            string `json:"-"`               // the version as requested
	MetadataVersion string `json:"metadataVersion"` // the full name, such as "3.9-IV0"

	// Features lists metadata.version and then all other features in Kafka's order,
	// including those at level 0.
	Features []NamedLevel `json:"features"`
}

// Lines returns the mapping as `kafka-storage version-mapping` prints it.
func (m *Mapping) Lines() []string {
	var lines []string
	for _, feature := range m.Features {
		// Kafka prints the metadata.version under the name that the user passed.
		if feature.Name == release.MetadataVersionFeature {
			feature.Version = m.Text
		}
		lines = append(lines, feature.String())
	}
	return lines
}

// VersionMapping returns the feature levels that Kafka version r associates with the named
// metadata.version. An unstable version must be specified by its full name. An unknown name
// results in a usage error.
//
// Source: kafka.tools.StorageTool.runVersionMappingCommand.
func VersionMapping(r release.Release, name string) (*Mapping, error) {
	version, ok := r.ParseMetadataVersion(name)
	if !ok || version.Level < release.LevelKRaft {
		return nil, unknownVersionError(r, name)
	}

	features := []NamedLevel{MetadataVersion(version)}
	for _, feature := range r.Features() {
		features = append(features, NamedLevel{Name: feature.Name, Level: feature.Default(r, version.Level)})
	}
	return &Mapping{Text: name, MetadataVersion: version.Name, Features: features}, nil
}

// Dependency is a feature level and the levels that it requires. Its JSON form is stable.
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
	for _, required := range d.Requires {
		lines = append(lines, "    "+required.String())
	}
	return lines
}

// Dependencies returns the requirements of a feature level, written as NAME=LEVEL, in Kafka
// version r. Unstable levels are accepted. An unknown feature or level results in a usage
// error.
//
// Source: kafka.tools.StorageTool.runFeatureDependenciesCommand.
func Dependencies(r release.Release, argument string) (*Dependency, error) {
	name, level, err := parseDependencyArgument(r, argument)
	if err != nil {
		return nil, err
	}

	dependency := &Dependency{
		NamedLevel: NamedLevel{Name: name, Level: level},
		Requires:   []NamedLevel{}, // encoded as [] instead of null
	}

	// A metadata.version has a name, and requires no other feature.
	if name == release.MetadataVersionFeature {
		version, ok := r.MetadataVersionAt(level)
		if !ok || level < release.LevelKRaft {
			return nil, unknownVersionError(r, fmt.Sprint(level))
		}
		dependency.Version = version.Name
		return dependency, nil
	}

	feature, ok := r.Feature(name)
	if !ok {
		return nil, unknownFeatureError(r, name)
	}

	// Level 0 disables a feature, and is valid even without a definition.
	definition, ok := feature.Level(r, level)
	if !ok && level != 0 {
		return nil, unknownLevelError(r, name, level)
	}

	// Needs is 0, which matches no metadata.version, if the level has no requirement.
	if required, found := r.MetadataVersionAt(definition.Needs); found {
		dependency.Requires = append(dependency.Requires, MetadataVersion(required))
	}
	return dependency, nil
}

// parseDependencyArgument parses NAME=LEVEL like feature-dependencies of Kafka version r.
func parseDependencyArgument(r release.Release, argument string) (name string, level int16, err error) {
	if r >= release.V4_2 {
		return parseFeature(argument)
	}

	// Before 4.2, Kafka drops trailing equals signs and does not trim spaces.
	trimmed := strings.TrimRight(argument, "=")
	name, level, err = parseFeature(trimmed)
	if err != nil {
		return "", 0, err
	}
	if strings.Contains(trimmed, " ") {
		return "", 0, usageErrorf("remove the spaces from the --feature value",
			"invalid feature %q: must be NAME=LEVEL", trimmed)
	}
	return name, level, nil
}
