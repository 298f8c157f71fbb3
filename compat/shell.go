package compat

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ShellTree returns the tree that kafka-metadata-shell of the newest Kafka version shows for
// a log segment or a snapshot. Corrupt regions are passed to onDamage and skipped.
//
// Source: org.apache.kafka.shell, org.apache.kafka.image.node, and the toString methods in
// org.apache.kafka.metadata.
func ShellTree(file *metalog.File, onDamage func(*metalog.Damage)) (*image.Node, error) {
	builder := image.NewBuilder(image.Options{})
	var index int64
	for rec, err := range file.Records(0) {
		// For a snapshot, Kafka's shell uses the index of a record as its offset.
		if file.Name.Kind != metalog.Segment {
			rec.Offset = index
		}
		index++

		damage, isDamage := errors.AsType[*metalog.Damage](err)
		switch {
		case isDamage:
			onDamage(damage)
		case err != nil:
			return nil, err
		case rec.Record != nil: // Control records, including the snapshot header, are ignored.
			builder.Apply(rec)
		}
	}

	newest := release.Newest()
	local := image.Nodes{
		"version":  image.Scalar(newest.Observed()),
		"commitId": image.Scalar(newest.Commit()),
	}
	return image.Nodes{"local": local.Dir(), "image": imageTree(builder.Image())}.Dir(), nil
}

// lazyLeaf returns a constructor for leaves that call toString only when they are read.
func lazyLeaf[V any](toString func(V) string) func(V) *image.Node {
	return func(value V) *image.Node {
		return image.Leaf(func() []image.Field { return []image.Field{{Value: toString(value)}} })
	}
}

// isoTimeLayout matches Java's ISO_ZONED_DATE_TIME, which omits trailing zeros.
const isoTimeLayout = "2006-01-02T15:04:05.999Z"

// imageTree returns /image.
func imageTree(img *image.Image) *image.Node {
	nextProducerID := int64(-1) // shown if no producer IDs have been assigned
	if img.ProducerIDs != nil {
		nextProducerID = *img.ProducerIDs
	}
	provenance := fmt.Sprintf("offset %d, epoch %d, time %s[UTC]", img.Provenance.Offset, img.Provenance.Epoch,
		time.UnixMilli(img.Provenance.Timestamp).UTC().Format(isoTimeLayout))

	cluster := image.Nodes{
		"brokers":     image.DirOf(img.Brokers, image.ByNumber, lazyLeaf(brokerText)),
		"controllers": image.DirOf(img.Controllers, image.ByNumber, lazyLeaf(controllerText)),
	}
	topics := img.Topics.Tree(func(partition *image.Partition) []image.Field {
		return []image.Field{{Value: partitionText(partition)}}
	})
	credentials := image.Nodes{
		"SCRAM-SHA-256": scramTree(img, image.ScramSHA256),
		"SCRAM-SHA-512": scramTree(img, image.ScramSHA512),
	}

	return image.Nodes{
		"provenance":      image.Scalar(provenance),
		"features":        featuresTree(img.Features),
		"cluster":         cluster.Dir(),
		"topics":          topics,
		"configs":         configsTree(img.Configs),
		"clientQuotas":    quotasTree(img.Quotas),
		"producerIds":     image.Nodes{"nextProducerId": image.Scalar(nextProducerID)}.Dir(),
		"acls":            image.Nodes{"byId": image.DirOf(img.ACLs, clusterid.Parse, lazyLeaf(aclText))}.Dir(),
		"scram":           credentials.Dir(),
		"delegationToken": image.DirOf(img.Tokens, image.ByName, lazyLeaf(tokenText)),
	}.Dir()
}

// featuresTree returns /image/features.
func featuresTree(levels map[string]int16) *image.Node {
	version := "Optional.empty"
	if v, ok := release.Newest().MetadataVersionAt(levels[release.MetadataVersionFeature]); ok {
		version = "Optional[" + v.Name + "]"
	}

	features := image.Nodes{"metadataVersion": image.Scalar(version)}
	for name, level := range levels {
		if name != release.MetadataVersionFeature && name != release.KRaftVersionFeature {
			features["finalized_"+name] = image.Scalar(int64(level))
		}
	}
	return features.Dir()
}

// scramTree returns the directory of one mechanism in /image/scram.
func scramTree(img *image.Image, mechanism int8) *image.Node {
	users := image.Nodes{}
	for user, credential := range img.Users {
		if user.Mechanism != mechanism {
			continue
		}
		users[user.Name] = image.Scalar(fmt.Sprintf(
			"ScramCredentialData(salt=%x, storedKey=%x, serverKey=%x, iterations=%d)",
			credential.Salt, credential.StoredKey, credential.ServerKey, credential.Iterations))
	}
	return users.Dir()
}

// knownConfigs holds the keys that Kafka defines, by resource type.
var knownConfigs = map[int8]release.ResourceConfigs{
	image.TopicConfig:         release.TopicConfigs,
	image.GroupConfig:         release.GroupConfigs,
	image.ClientMetricsConfig: release.ClientMetricsConfigs,
}

// showsConfig reports whether the shell shows a key. It shows every key of a broker, and
// only the keys in knownConfigs for other resource types.
//
// Source: org.apache.kafka.server.config.DefaultSupportedConfigChecker.
func showsConfig(resourceType int8, key string) bool {
	return resourceType == image.BrokerConfig || knownConfigs[resourceType].Knows(release.Newest(), key)
}

// configsTree returns /image/configs. Its entries are named TYPE:NAME, or TYPE for the
// default of a type (see org.apache.kafka.common.config.ConfigResource.Type).
func configsTree(configs map[image.Resource]map[string]string) *image.Node {
	resources := image.Nodes{}
	for resource, settings := range configs {
		visible := image.Nodes{}
		for key, value := range settings {
			if showsConfig(resource.Type, key) {
				visible[key] = image.Scalar(value)
			}
		}
		if len(visible) == 0 {
			continue
		}

		typeName := cmp.Or(image.ConfigTypes[resource.Type], "unknown")
		name := strings.ToUpper(strings.ReplaceAll(typeName, "-", "_"))
		if resource.Name != "" {
			name += ":" + resource.Name
		}
		resources[name] = visible.Dir()
	}
	return resources.Dir()
}

// quotaEscapes escapes the characters that delimit the name of a quota entity.
var quotaEscapes = strings.NewReplacer(`\`, `\\`, `(`, `\(`, `)`, `\)`)

// quotasTree returns /image/clientQuotas, whose entries have names such as
// "clientId(app)_user(alice)".
//
// Source: org.apache.kafka.image.node.ClientQuotasImageNode.clientQuotaEntityToString.
func quotasTree(quotas map[string]*image.Quota) *image.Node {
	newLimit := func(limit float64) *image.Node { return image.Scalar(limit) }

	entities := image.Nodes{}
	for _, quota := range quotas {
		var parts []string
		for _, entity := range quota.Entity {
			if !entity.Default {
				typeName := strings.Replace(entity.Type, "client-id", "clientId", 1)
				parts = append(parts, typeName+"("+quotaEscapes.Replace(*entity.Name)+")")
			}
		}
		name := strings.Join(parts, "_")

		// Kafka omits default entities from the name. Such a name is listed, but it resolves
		// to another quota or to nothing.
		hasDefaultEntity := len(parts) < len(quota.Entity)
		if !hasDefaultEntity {
			entities[name] = image.DirOf(quota.Values, image.ByName, newLimit)
		} else if _, isListed := entities[name]; !isListed {
			entities[name] = nil // listed, but not resolvable
		}
	}
	return entities.Dir()
}
