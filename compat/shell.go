package compat

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ShellTree returns what kafka-metadata-shell of the newest release shows of a log segment or a snapshot, whatever the release that wrote it. Damage is
// reported and skipped.
//
// Source: org.apache.kafka.shell, org.apache.kafka.image.node, and the toString methods of org.apache.kafka.metadata.
func ShellTree(f *metalog.File, damaged func(*metalog.Damage)) (*image.Node, error) {
	state := image.NewBuilder(image.Options{})
	read := int64(0)
	for rec, err := range f.Records(0) {
		if read++; f.Name.Kind != metalog.Segment {
			rec.Offset = read - 1 // Kafka's shell shows the place in the file
		}
		var damage *metalog.Damage
		switch {
		case errors.As(err, &damage):
			damaged(damage)
		case err != nil:
			return nil, err
		case rec.Record != nil: // the header of a snapshot is ignored, too
			state.Apply(rec)
		}
	}
	newest := release.Newest()
	return image.Nodes{
		"local": image.Nodes{"version": image.Scalar(newest.Observed()), "commitId": image.Scalar(newest.Commit())}.Dir(),
		"image": imageTree(state.Image()),
	}.Dir(), nil
}

// leaf returns a leaf whose text is made when it is asked for.
func leaf[V any](text func(V) string) func(V) *image.Node {
	return func(v V) *image.Node {
		return image.Leaf(func() []image.Field { return []image.Field{{Value: text(v)}} })
	}
}

func imageTree(img *image.Image) *image.Node {
	next := int64(-1)
	if img.ProducerIDs != nil {
		next = *img.ProducerIDs
	}
	p := img.Provenance
	at := time.UnixMilli(p.Timestamp).UTC().Format("2006-01-02T15:04:05.999Z") // an ISO_ZONED_DATE_TIME has as many digits as it needs
	return image.Nodes{
		"provenance":      image.Scalar(fmt.Sprintf("offset %d, epoch %d, time %s[UTC]", p.Offset, p.Epoch, at)),
		"features":        featuresTree(img.Features),
		"cluster":         image.Nodes{"brokers": image.DirOf(img.Brokers, image.ByNumber, leaf(brokerText)), "controllers": image.DirOf(img.Controllers, image.ByNumber, leaf(controllerText))}.Dir(),
		"topics":          img.Topics.Tree(func(p *image.Partition) []image.Field { return []image.Field{{Value: partitionText(p)}} }),
		"configs":         configsTree(img.Configs),
		"clientQuotas":    quotasTree(img.Quotas),
		"producerIds":     image.Nodes{"nextProducerId": image.Scalar(next)}.Dir(),
		"acls":            image.Nodes{"byId": image.DirOf(img.ACLs, clusterid.Parse, leaf(aclText))}.Dir(),
		"scram":           image.Nodes{"SCRAM-SHA-256": scramTree(img, image.ScramSHA256), "SCRAM-SHA-512": scramTree(img, image.ScramSHA512)}.Dir(),
		"delegationToken": image.DirOf(img.Tokens, image.ByName, leaf(tokenText)),
	}.Dir()
}

func featuresTree(levels map[string]int16) *image.Node {
	version := "Optional.empty"
	if v, known := release.Newest().MetadataVersionAt(levels[release.MetadataVersionFeature]); known {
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

func scramTree(img *image.Image, mechanism int8) *image.Node {
	users := image.Nodes{}
	for u, c := range img.Users {
		if u.Mechanism == mechanism {
			users[u.Name] = image.Scalar(fmt.Sprintf("ScramCredentialData(salt=%s, storedKey=%s, serverKey=%s, iterations=%d)",
				hex.EncodeToString(c.Salt), hex.EncodeToString(c.StoredKey), hex.EncodeToString(c.ServerKey), c.Iterations))
		}
	}
	return users.Dir()
}

// knownConfigs are the configurations that are shown, by type of resource: all of brokers, none of types that are not named here
// (org.apache.kafka.server.config.DefaultSupportedConfigChecker).
var knownConfigs = map[int8]release.ResourceConfigs{
	image.TopicConfig: release.TopicConfigs, image.GroupConfig: release.GroupConfigs, image.ClientMetricsConfig: release.ClientMetricsConfigs,
}

// configsTree is /image/configs: TYPE for the default of a type, TYPE:NAME for others (org.apache.kafka.common.config.ConfigResource.Type).
func configsTree(configs map[image.Resource]map[string]string) *image.Node {
	resources := image.Nodes{}
	for r, settings := range configs {
		shown := image.Nodes{}
		for name, value := range settings {
			if r.Type == image.BrokerConfig || knownConfigs[r.Type].Knows(release.Newest(), name) {
				shown[name] = image.Scalar(value)
			}
		}
		if len(shown) == 0 {
			continue
		}
		name := strings.ToUpper(strings.ReplaceAll(cmp.Or(image.ConfigTypes[r.Type], "unknown"), "-", "_"))
		if r.Name != "" {
			name += ":" + r.Name
		}
		resources[name] = shown.Dir()
	}
	return resources.Dir()
}

var quotaEscapes = strings.NewReplacer(`\`, `\\`, `(`, `\(`, `)`, `\)`)

// quotasTree is /image/clientQuotas. Names leave default entities out, so that some lead nowhere or elsewhere: Kafka's own way
// (ClientQuotasImageNode.clientQuotaEntityToString).
func quotasTree(quotas map[string]*image.Quota) *image.Node {
	entities := image.Nodes{}
	for _, q := range quotas {
		var parts []string
		for _, e := range q.Entity {
			if !e.Default {
				parts = append(parts, strings.Replace(e.Type, "client-id", "clientId", 1)+"("+quotaEscapes.Replace(*e.Name)+")")
			}
		}
		name := strings.Join(parts, "_")
		if len(parts) == len(q.Entity) {
			entities[name] = image.DirOf(q.Values, image.ByName, func(limit float64) *image.Node { return image.Scalar(limit) })
		} else if entities[name] == nil {
			entities[name] = nil
		}
	}
	return entities.Dir()
}

// partitionText is org.apache.kafka.metadata.PartitionRegistration.toString.
func partitionText(p *image.Partition) string {
	list := func(numbers []int32) string { return "[" + image.Numbers(numbers) + "]" }
	return fmt.Sprintf("PartitionRegistration(replicas=%s, directories=%s, isr=%s, removingReplicas=%s, addingReplicas=%s, elr=%s, lastKnownElr=%s, "+
		"leader=%d, leaderRecoveryState=%s, leaderEpoch=%d, partitionEpoch=%d)",
		list(p.Replicas), idList(p.Directories), list(p.ISR), list(p.Removing), list(p.Adding), list(p.ELR), list(p.LastKnownELR),
		p.Leader, image.Name(image.RecoveryStates, p.Recovery), p.LeaderEpoch, p.Epoch)
}

func idList(ids []clusterid.ID) string { return "[" + strings.Join(image.IDTexts(ids), ", ") + "]" }

// brokerText is org.apache.kafka.metadata.BrokerRegistration.toString.
func brokerText(b *image.Broker) string {
	rack, cordoned := "Optional.empty", "null"
	if b.Rack.Valid {
		rack = "Optional[" + b.Rack.String + "]"
	}
	if b.Cordoned != nil {
		cordoned = idList(b.Cordoned)
	}
	return fmt.Sprintf("BrokerRegistration(id=%d, epoch=%d, incarnationId=%s, %s, rack=%s, fenced=%t, inControlledShutdown=%t, isMigratingZkBroker=%t, "+
		"directories=%s, cordonedDirectories=%s)", b.ID, b.Epoch, b.Incarnation, listenersAndFeatures(b.Endpoints, b.Features), rack,
		b.Fenced, b.InControlledShutdown, b.MigratingZK, idList(b.Directories), cordoned)
}

// controllerText is org.apache.kafka.metadata.ControllerRegistration.toString.
func controllerText(c *image.Controller) string {
	return fmt.Sprintf("ControllerRegistration(id=%d, incarnationId=%s, zkMigrationReady=%t, %s)",
		c.ID, c.Incarnation, c.MigrationReady, listenersAndFeatures(c.Endpoints, c.Features))
}

func listenersAndFeatures(endpoints []image.Endpoint, features map[string]image.Range) string {
	var listeners, ranges []string
	for _, e := range slices.SortedFunc(slices.Values(endpoints), func(a, b image.Endpoint) int { return strings.Compare(a.Name, b.Name) }) {
		listeners = append(listeners, fmt.Sprintf("Endpoint(listenerName='%s', securityProtocol=%s, host='%s', port=%d)",
			e.Name, image.ProtocolName(e.Protocol), e.Host, e.Port))
	}
	for _, name := range slices.Sorted(maps.Keys(features)) {
		text := features[name].String()
		if r := features[name]; r.Max == 1<<15-1 && r.Min != r.Max { // VersionRange.toString
			text = fmt.Sprintf("%d+", r.Min)
		}
		ranges = append(ranges, name+": "+text)
	}
	return "listeners=[" + strings.Join(listeners, ", ") + "], supportedFeatures={" + strings.Join(ranges, ", ") + "}"
}

// aclText is org.apache.kafka.metadata.authorizer.StandardAcl.toString.
func aclText(a *image.ACL) string {
	return fmt.Sprintf("StandardAcl[resourceType=%s, resourceName=%s, patternType=%s, principal=%s, host=%s, operation=%s, permissionType=%s]",
		a.ResourceType, a.ResourceName, a.PatternType,
		a.Principal, a.Host, a.Operation, a.Permission)
}

// tokenText returns what a delegation token prints, without the brackets that Kafka forgets.
func tokenText(t *image.Token) string {
	return fmt.Sprintf("DelegationTokenDatatokenId=%s(owner=%s(tokenRequester=%s(renewers=%s, "+
		"issueTimestamp=%d, maxTimestamp=%d), expiryTimestamp=%d",
		t.ID, t.Owner, t.Requester, strings.Join(t.Renewers, " "), t.Issued, t.Max, t.Expires)
}
