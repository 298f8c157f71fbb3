package compat

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ShellTree returns the tree that kafka-metadata-shell of the newest Kafka version shows for
// a log segment or a snapshot. Corrupt regions are passed to onDamage and skipped.
//
// Source: org.apache.kafka.shell, org.apache.kafka.image.node, and the toString methods in
// org.apache.kafka.metadata.
func ShellTree(file *metalog.File, onDamage func(*metalog.Damage)) (*tree.Node, error) {
	img, err := loadImage(file, onDamage)
	if err != nil {
		return nil, err
	}

	newest := release.Newest()
	local := tree.Nodes{
		"version":  tree.Scalar(newest.Observed()),
		"commitId": tree.Scalar(newest.Commit()),
	}
	return tree.Nodes{"local": local.Dir(), "image": imageTree(img)}.Dir(), nil
}

// loadImage returns the metadata state that results from applying the records in file.
func loadImage(file *metalog.File, onDamage func(*metalog.Damage)) (*image.Image, error) {
	builder := image.NewBuilder(image.Options{})

	// For a snapshot, Kafka's shell uses the index of a record as its offset.
	var index int64
	var numbered metalog.Record
	number := func(rec *metalog.Record) *metalog.Record {
		numbered = *rec
		if file.Name.Kind != metalog.Segment {
			numbered.Offset = index
		}
		return &numbered
	}
	consume := func(rec *metalog.Record, value []byte) bool {
		isConsumed := builder.Consume(number(rec), value)
		if isConsumed {
			index++
		}
		return isConsumed
	}

	for rec, err := range file.UnconsumedRecords(consume) {
		damage, isDamage := errors.AsType[*metalog.Damage](err)
		switch {
		case isDamage:
			onDamage(damage)
		case err != nil:
			return nil, err
		case rec.Record != nil: // Control records, including the snapshot header, are ignored.
			builder.Apply(number(rec))
		}
		index++
	}
	return builder.Image(), nil
}

// lazyLeaf returns a constructor for leaves that call toString only when they are read.
func lazyLeaf[V any](toString func(V) string) func(V) *tree.Node {
	return func(value V) *tree.Node {
		return tree.Leaf(func() []tree.Field { return []tree.Field{{Value: toString(value)}} })
	}
}

// isoTimeLayout matches Java's ISO_ZONED_DATE_TIME, which omits trailing zeros.
const isoTimeLayout = "2006-01-02T15:04:05.999Z"

// imageTree returns /image.
func imageTree(img *image.Image) *tree.Node {
	nextProducerID := int64(-1) // shown if no producer IDs have been assigned
	if img.ProducerIDs != nil {
		nextProducerID = *img.ProducerIDs
	}
	provenance := fmt.Sprintf("offset %d, epoch %d, time %s[UTC]", img.Provenance.Offset, img.Provenance.Epoch,
		time.UnixMilli(img.Provenance.Timestamp).UTC().Format(isoTimeLayout))

	cluster := tree.Nodes{
		"brokers":     tree.DirOf(img.Brokers, tree.ByNumber, lazyLeaf(brokerText)),
		"controllers": tree.DirOf(img.Controllers, tree.ByNumber, lazyLeaf(controllerText)),
	}
	topics := tree.Topics(&img.Topics, func(partition *image.Partition) []tree.Field {
		return []tree.Field{{Value: partitionText(partition)}}
	})
	credentials := tree.Nodes{
		"SCRAM-SHA-256": scramTree(img, image.ScramSHA256),
		"SCRAM-SHA-512": scramTree(img, image.ScramSHA512),
	}

	return tree.Nodes{
		"provenance":      tree.Scalar(provenance),
		"features":        featuresTree(img.Features),
		"cluster":         cluster.Dir(),
		"topics":          topics,
		"configs":         configsTree(img.Configs),
		"clientQuotas":    quotasTree(img.Quotas),
		"producerIds":     tree.Nodes{"nextProducerId": tree.Scalar(nextProducerID)}.Dir(),
		"acls":            tree.Nodes{"byId": tree.DirOf(img.ACLs, clusterid.Parse, lazyLeaf(aclText))}.Dir(),
		"scram":           credentials.Dir(),
		"delegationToken": tree.DirOf(img.Tokens, tree.ByName, lazyLeaf(tokenText)),
	}.Dir()
}

// featuresTree returns /image/features.
func featuresTree(levels map[string]int16) *tree.Node {
	version := "Optional.empty"
	if v, ok := release.Newest().MetadataVersionAt(levels[release.MetadataVersionFeature]); ok {
		version = "Optional[" + v.Name + "]"
	}

	features := tree.Nodes{"metadataVersion": tree.Scalar(version)}
	for name, level := range levels {
		if name != release.MetadataVersionFeature && name != release.KRaftVersionFeature {
			features["finalized_"+name] = tree.Scalar(int64(level))
		}
	}
	return features.Dir()
}

// scramTree returns the directory of one mechanism in /image/scram.
func scramTree(img *image.Image, mechanism int8) *tree.Node {
	users := tree.Nodes{}
	for user, credential := range img.Users {
		if user.Mechanism != mechanism {
			continue
		}
		users[user.Name] = tree.Scalar(fmt.Sprintf(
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

// configsTree returns /image/configs. It can be as large as the rest of the tree, so it is built only
// when a command visits it.
func configsTree(configs map[image.Resource]map[string]string) *tree.Node {
	dir := sync.OnceValue(func() *tree.Node { return visibleConfigs(configs) })
	return tree.Dir(
		func() []string { return dir().Names() },
		func(name string) *tree.Node { return dir().Child(name) },
	)
}

// visibleConfigs returns a directory of the resources that have a visible key.
func visibleConfigs(configs map[image.Resource]map[string]string) *tree.Node {
	resources := tree.Nodes{}
	for resource, settings := range configs {
		visible := tree.Nodes{}
		for key, value := range settings {
			if showsConfig(resource.Type, key) {
				visible[key] = tree.Scalar(value)
			}
		}
		if len(visible) == 0 {
			continue
		}

		resources[resourceName(resource)] = visible.Dir()
	}
	return resources.Dir()
}

// resourceName returns the name of an entry of /image/configs, which is TYPE:NAME, or TYPE
// for the default of a type.
//
// Source: org.apache.kafka.common.config.ConfigResource.Type.
func resourceName(resource image.Resource) string {
	typeName := tree.ConfigTypes[resource.Type]
	if typeName == "" {
		typeName = "unknown"
	}
	javaTypeName := strings.ToUpper(strings.ReplaceAll(typeName, "-", "_"))
	if resource.Name == "" {
		return javaTypeName
	}
	return javaTypeName + ":" + resource.Name
}

// quotaEscapes escapes the characters that delimit the name of a quota entity.
var quotaEscapes = strings.NewReplacer(`\`, `\\`, `(`, `\(`, `)`, `\)`)

// quotasTree returns /image/clientQuotas.
func quotasTree(quotas map[string]*image.Quota) *tree.Node {
	newLimit := func(limit float64) *tree.Node { return tree.Scalar(limit) }

	entries := tree.Nodes{}
	for _, quota := range quotas {
		name, isComplete := quotaName(quota)
		if isComplete {
			entries[name] = tree.DirOf(quota.Values, tree.ByName, newLimit)
			continue
		}

		// Kafka lists an incomplete name, but cannot open the quota by that name. A nil
		// entry has the same effect. It must not replace a quota that really has the name.
		if _, isListed := entries[name]; !isListed {
			entries[name] = nil
		}
	}
	return entries.Dir()
}

// quotaName returns the name of an entry of /image/clientQuotas, such as
// "clientId(app)_user(alice)". Like Kafka, it omits default entities, such as the default
// user. isComplete reports whether nothing was omitted.
//
// Source: org.apache.kafka.image.node.ClientQuotasImageNode.clientQuotaEntityToString.
func quotaName(quota *image.Quota) (name string, isComplete bool) {
	var parts []string
	for _, entity := range quota.Entity {
		if !entity.Default {
			typeName := strings.Replace(entity.Type, "client-id", "clientId", 1)
			parts = append(parts, typeName+"("+quotaEscapes.Replace(*entity.Name)+")")
		}
	}
	return strings.Join(parts, "_"), len(parts) == len(quota.Entity)
}
