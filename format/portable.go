package format

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines which Kafka versions can read the files of a request.

// LayoutRelease returns the oldest Kafka version that the request is for.
func (r *Request) LayoutRelease() release.Release {
	if r.OldestRelease != nil {
		return *r.OldestRelease
	}
	return r.Release
}

// DescribeLayout names the Kafka versions that the request is for, such as "Kafka 4.1" or
// "Kafka 3.9 and later".
func (r *Request) DescribeLayout() string {
	if r.OldestRelease != nil {
		return fmt.Sprintf("Kafka %s and later", *r.OldestRelease)
	}
	return "Kafka " + r.Release.String()
}

// CheckPortableClusterID returns a usage error if r.OldestRelease rejects r.ClusterID. Like
// [CheckNewClusterID], it accepts a node that is already formatted. r.Node is required.
func (r *Request) CheckPortableClusterID() error {
	if r.OldestRelease == nil {
		return nil
	}
	oldest := Request{Release: *r.OldestRelease, ClusterID: r.ClusterID}
	_, err := oldest.normalizedClusterID()
	if err == nil {
		return nil
	}
	if _, isEmpty := ReadClusterID(r.Node); !isEmpty {
		return nil
	}
	return usageErrorf("generate a cluster ID with 'kraftctl random-uuid', or use --release-version 3.7 or later",
		"invalid cluster ID %q: Kafka %s requires a base64 UUID", r.ClusterID, oldest.Release)
}

// OldestReader returns the oldest Kafka version in which the requested metadata.version is
// stable. That version and all later ones can read the files of the request.
//
// It fails if the rest of the request needs a later version, or if the metadata.version is not
// stable in the newest version. r.Release is ignored, and r.Node is required.
func (r *Request) OldestReader() (release.Release, error) {
	newest := *r
	newest.Release = release.Newest()
	levels, err := newest.parseFeatures()
	if err != nil {
		return 0, err
	}
	version, err := newest.resolveMetadataVersion(levels)
	if err != nil {
		return 0, err
	}
	oldest := release.OldestSupporting(version.Level)
	if oldest.IsFuture() {
		return 0, fmt.Errorf("metadata.version %s is not ready for production in Kafka %s",
			version.Name, newest.Release)
	}

	isKRaft := r.Node.IsBroker() || r.Node.IsController()
	isDynamicQuorum := isKRaft && len(r.Node.Voters) == 0
	if isDynamicQuorum && !release.ChoosesLevels.Contains(oldest) {
		return 0, fmt.Errorf("metadata.version %s belongs to Kafka %s, which requires controller.quorum.voters",
			version.Name, oldest)
	}
	for _, name := range sliceutil.SortedKeys(levels) {
		if name != release.MetadataVersionFeature && !supportsFeatureLevel(oldest, name, levels[name]) {
			return 0, fmt.Errorf("metadata.version %s belongs to Kafka %s, which does not support %s=%d",
				version.Name, oldest, name, levels[name])
		}
	}
	return oldest, nil
}

// supportsFeatureLevel reports whether version can run a feature level in production.
func supportsFeatureLevel(version release.Release, name string, level int16) bool {
	if level == 0 {
		return true // No record is written for a disabled feature.
	}
	feature, _ := version.Feature(name) // An unknown feature has no levels.
	definition, isKnown := feature.Level(version, level)
	return isKnown && definition.Stable(version)
}
