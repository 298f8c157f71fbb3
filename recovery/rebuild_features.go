package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// passReleaseVersion is the hint for an unsuitable metadata.version.
const passReleaseVersion = "pass the Kafka version that the cluster was running, for example --release-version 3.9"

// The oldest metadata.version that supports each kind of cluster.
const (
	minVersionForSeveralLogDirs = "3.7-IV2"
	minVersionForDynamicQuorum  = "3.9-IV0"
)

// chooseFeatures returns a Rebuild with the feature levels of the recovered cluster: the
// defaults of releaseVersion, or else the levels with which the given directories were formatted.
func chooseFeatures(logs []*copies.Copy, releaseVersion string) (*Rebuild, error) {
	var rebuild *Rebuild
	var err error
	if releaseVersion != "" {
		rebuild, err = defaultFeatures(releaseVersion)
	} else {
		rebuild, err = bootstrapFeatures(logs)
	}
	if err != nil {
		return nil, err
	}

	// Eligible leader replicas depend on a cluster-wide min.insync.replicas, which is lost. The
	// controller sets it when the operator enables the feature (KIP-966).
	if level := rebuild.FeatureLevels[release.ELRFeature]; level > 0 {
		delete(rebuild.FeatureLevels, release.ELRFeature)
		rebuild.warnings = append(rebuild.warnings, fmt.Sprintf("Eligible leader replicas will be disabled. To enable "+
			"them after the recovery, run: %s", kafkatool.AnyBroker.UpgradeFeature(release.ELRFeature, level)))
	}
	return rebuild, nil
}

// defaultFeatures returns the levels that 'kafka-storage format --release-version' selects.
func defaultFeatures(releaseVersion string) (*Rebuild, error) {
	newest := release.Newest()
	version, ok := newest.ParseMetadataVersion(releaseVersion)
	if !ok || !version.Stable(newest) {
		return nil, usageError(passReleaseVersion,
			"invalid value %q for --release-version: must be a Kafka version from 3.3 to %s", releaseVersion, newest)
	}

	levels := map[string]int16{release.MetadataVersionFeature: version.Level}
	for _, feature := range newest.Features() {
		// kraft.version is a control record, and it follows from the kind of quorum.
		level := feature.Default(newest, version.Level)
		if level > 0 && feature.Name != release.KRaftVersionFeature {
			levels[feature.Name] = level
		}
	}
	return &Rebuild{FeatureLevels: levels}, nil
}

// bootstrapFeatures returns the levels in the bootstrap.checkpoint with the highest
// metadata.version. That directory was formatted last, so it is closest to the lost state.
func bootstrapFeatures(logs []*copies.Copy) (*Rebuild, error) {
	newest := &Rebuild{}
	for _, log := range logs {
		levels, err := readBootstrapLevels(log.Log)
		if err != nil {
			return nil, err
		}
		if levels[release.MetadataVersionFeature] > newest.FeatureLevels[release.MetadataVersionFeature] {
			newest = &Rebuild{FeatureSource: path.Join(log.Name, metalog.BootstrapName), FeatureLevels: levels}
		}
	}
	if newest.FeatureSource == "" {
		return nil, usageError("set KAFKA_HOME, or pass the version that the nodes run (see kafka-topics.sh "+
			"--version) with --kafka-version",
			"cannot detect the Kafka version, and no given directory has a valid %s file", metalog.BootstrapName)
	}

	newest.warnings = []string{
		"The feature levels come from " + newest.FeatureSource + ", which was written when that directory was " +
			"formatted. If you have upgraded Kafka since then, create the plan again with --release-version. " +
			"Otherwise, clients that need newer features, such as the consumer group protocol of Kafka 4.0, " +
			"will fail.",
	}
	return newest, nil
}

// HasBootstrapFeatures reports whether the directory of any of logs has a valid bootstrap.checkpoint.
func HasBootstrapFeatures(logs []*copies.Copy) bool {
	_, err := bootstrapFeatures(logs)
	return err == nil
}

// readBootstrapLevels returns the feature levels in a log's bootstrap.checkpoint. The result is
// nil if the file is missing or corrupt.
func readBootstrapLevels(log *metalog.Log) (map[string]int16, error) {
	if log.Bootstrap.Kind != metalog.Bootstrap {
		return nil, nil
	}
	file, err := log.Open(log.Bootstrap)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	levels := map[string]int16{}
	for record, err := range file.Records(0) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		feature, ok := record.Record.(*metadata.FeatureLevelRecord)
		if ok && feature.FeatureLevel > 0 && feature.Name != release.KRaftVersionFeature {
			levels[strings.Clone(feature.Name)] = feature.FeatureLevel // the name aliases the read buffer
		}
	}
	return levels, nil
}

// checkMetadataVersion refuses a metadata.version that the cluster cannot have been using.
func (r *Rebuild) checkMetadataVersion(isDynamicQuorum bool, opts *Options) error {
	if isDynamicQuorum {
		return r.requireMetadataVersion(minVersionForDynamicQuorum, "a dynamic quorum")
	}

	for _, inventory := range opts.Inventories {
		isConfiguredWithSeveral := len(opts.Configs[inventory.BrokerID].LogDirs) > 1
		if countDirsWithReplicas(inventory) > 1 || isConfiguredWithSeveral {
			subject := fmt.Sprintf("broker %d has several log directories, which", inventory.BrokerID)
			return r.requireMetadataVersion(minVersionForSeveralLogDirs, subject)
		}
	}
	return nil
}

// countDirsWithReplicas returns the number of a broker's directories that contain replicas,
// which excludes a separate metadata.log.dir.
func countDirsWithReplicas(inventory reconcile.Inventory) int {
	count := 0
	for _, dir := range inventory.Directories {
		if dir.Contents.Value.Summary().Count > 0 {
			count++
		}
	}
	return count
}

// requireMetadataVersion returns an error if the chosen metadata.version is older than
// minimumName. The error message ends with "SUBJECT requires MINIMUM or later".
func (r *Rebuild) requireMetadataVersion(minimumName, subject string) error {
	level := r.FeatureLevels[release.MetadataVersionFeature]
	minimum, _ := release.Newest().ParseMetadataVersion(minimumName) // callers pass valid constants
	if level >= minimum.Level {
		return nil
	}
	return usageError(passReleaseVersion, "metadata.version %s from %s is too old: %s requires %s or later",
		release.MetadataVersionName(level), cmp.Or(r.FeatureSource, "--release-version"), subject, minimumName)
}
