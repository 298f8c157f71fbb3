package validate

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// Source is the configuration of one node, in any of the supported formats.
type Source struct {
	// Path identifies the source in findings.
	Path string
	// Text is the properties file that the node reads. For another format, such as the
	// environment of a container, it is generated with one property per line.
	Text []byte
	// Authority identifies the users who can write to a properties file. It limits the
	// variables and files that the file's ${...} references may read.
	Authority fsx.Authority
	// Container describes the node's container, such as its image, network and volumes.
	// For a properties file, it is empty except for its Assumptions.
	Container manifest.Node
	// Release is the Kafka version that the source specifies, for example in an image tag.
	// If it is nil, [Options.Release] applies.
	Release *release.Release
	// Deployment is the file that starts the node, or nil for a properties file.
	Deployment *Deployment
	// Err is the reason why the source could not be read. If it is set, only Path is valid.
	Err error

	releaseAssumed bool              // Release is a guess
	trial          []config.Property // replaces settings of Text; see [cluster.tryCorrection]
}

// isGenerated reports whether Text was generated from a manifest, rather than read from a
// properties file.
func (s *Source) isGenerated() bool { return s.Container.Lines != nil }

// hasPropertiesFile reports whether Text is, or begins with, a properties file that the user wrote.
func (s *Source) hasPropertiesFile() bool { return !s.isGenerated() || s.Container.HostFile != "" }

// spelling returns the name under which the user sets key in this source. That is the name of
// an environment variable if the source is configured through variables, and otherwise key.
func (s *Source) spelling(key string) string {
	if variable, isSpecial := s.Container.Variables[key]; isSpecial {
		return variable
	}

	prefix := s.Container.Prefix
	if prefix == "" {
		return key
	}
	return manifest.VariableName(prefix, key)
}

// Deployment is a Compose file or a manifest whose nodes are started together. The sources
// of one deployment share the same pointer.
type Deployment struct {
	File string // the path of the file
	// LeftOut means that the deployment may have nodes that are not among the sources, so
	// rules do not report a node as missing.
	LeftOut bool
	// Scattered means that other files may define more nodes, so the number of brokers is
	// not certain.
	Scattered bool
}

// Meta is one meta.properties file.
type Meta struct {
	Path string
	Text []byte
	// Owner is the Path of the Source whose log directory contains the file, or "" if unknown.
	Owner string
	// ClusterIDPlace is set if Text was generated from the cluster ID of a container. It is the
	// location of that ID in the manifest.
	ClusterIDPlace *finding.Place
}

// Options control how [Check] checks sources.
type Options struct {
	Release release.Release // the Kafka version of sources that do not specify one
	Patch   release.Patch   // the patch release of Release; the zero value is the newest
	Profile Profile         // the set of rules to apply; the zero value is the default set
	// ReleaseAssumed means that Release is a guess. An error becomes a warning if it does
	// not occur in some other Kafka version.
	ReleaseAssumed bool
	// Reading returns the overrides and the config provider access for the source at path.
	// The File and Release of the result are ignored. If Reading is nil, providers resolve
	// nothing.
	Reading func(path string) config.Options

	// ClusterID is the ID that every meta.properties must have, or "" if unknown. Setting
	// it implies OneCluster.
	ClusterID string
	// OneCluster treats all sources as one cluster instead of detecting clusters.
	OneCluster bool
	// Partial means that the cluster has more nodes, so a missing node is not reported.
	Partial bool
	// Metas are the meta.properties files of the sources.
	Metas []Meta
	// Base, if not nil, is the previous version of the sources. Changes that would harm a cluster
	// that runs it are reported as warnings.
	Base *Base
	// NotChecked is [Found.NotChecked]. A node of Base that may be among them is not reported as removed.
	NotChecked []finding.Skipped

	Settings *Settings // the project's severities and ignores, or nil
	Ignored  []string  // the slugs of rules whose findings are suppressed
	// UpgradeFrom, if not nil, is the Kafka version that the nodes run before an upgrade to Release.
	// It adds a finding about the defaults that change, and does not affect the other findings.
	UpgradeFrom *release.Release
}
