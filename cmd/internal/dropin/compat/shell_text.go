package compat

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file formats the content of the files in the tree of kafka-metadata-shell, for which
// Kafka uses the toString methods of its metadata classes.

// partitionText matches org.apache.kafka.metadata.PartitionRegistration.toString.
func partitionText(p *image.Partition) string {
	return fmt.Sprintf("PartitionRegistration(replicas=[%s], directories=%s, isr=[%s], "+
		"removingReplicas=[%s], addingReplicas=[%s], elr=[%s], lastKnownElr=[%s], "+
		"leader=%d, leaderRecoveryState=%s, leaderEpoch=%d, partitionEpoch=%d)",
		text.FormatNumbers(p.Replicas), idList(p.Directories), text.FormatNumbers(p.ISR),
		text.FormatNumbers(p.Removing), text.FormatNumbers(p.Adding),
		text.FormatNumbers(p.ELR), text.FormatNumbers(p.LastKnownELR),
		p.Leader, image.EnumName(image.RecoveryStates, p.Recovery), p.LeaderEpoch, p.Epoch)
}

// idList formats ids like a Java list.
func idList(ids []clusterid.ID) string {
	return "[" + strings.Join(sliceutil.Map(ids, clusterid.ID.String), ", ") + "]"
}

// brokerText matches org.apache.kafka.metadata.BrokerRegistration.toString.
func brokerText(b *image.Broker) string {
	rack := "Optional.empty"
	if b.Rack.Valid {
		rack = "Optional[" + b.Rack.String + "]"
	}
	cordoned := "null"
	if b.Cordoned != nil {
		cordoned = idList(b.Cordoned)
	}

	return fmt.Sprintf("BrokerRegistration(id=%d, epoch=%d, incarnationId=%s, %s, rack=%s, "+
		"fenced=%t, inControlledShutdown=%t, isMigratingZkBroker=%t, directories=%s, cordonedDirectories=%s)",
		b.ID, b.Epoch, b.Incarnation, listenersAndFeatures(b.Endpoints, b.Features), rack,
		b.Fenced, b.InControlledShutdown, b.MigratingZK, idList(b.Directories), cordoned)
}

// controllerText matches org.apache.kafka.metadata.ControllerRegistration.toString.
func controllerText(c *image.Controller) string {
	return fmt.Sprintf("ControllerRegistration(id=%d, incarnationId=%s, zkMigrationReady=%t, %s)",
		c.ID, c.Incarnation, c.MigrationReady, listenersAndFeatures(c.Endpoints, c.Features))
}

// listenersAndFeatures formats the fields that broker and controller registrations share.
func listenersAndFeatures(endpoints []image.Endpoint, features map[string]image.Range) string {
	byName := func(a, b image.Endpoint) int { return strings.Compare(a.Name, b.Name) }
	var listeners []string
	for _, e := range slices.SortedFunc(slices.Values(endpoints), byName) {
		listeners = append(listeners, fmt.Sprintf(
			"Endpoint(listenerName='%s', securityProtocol=%s, host='%s', port=%d)",
			e.Name, image.ProtocolName(e.Protocol), e.Host, e.Port))
	}

	var ranges []string
	for _, name := range sliceutil.SortedKeys(features) {
		ranges = append(ranges, name+": "+versionRangeText(features[name]))
	}
	return "listeners=[" + strings.Join(listeners, ", ") + "], supportedFeatures={" + strings.Join(ranges, ", ") + "}"
}

// versionRangeText matches Kafka's VersionRange.toString.
func versionRangeText(r image.Range) string {
	if r.Max == math.MaxInt16 && r.Min != r.Max {
		return fmt.Sprintf("%d+", r.Min)
	}
	return r.String()
}

// aclText matches org.apache.kafka.metadata.authorizer.StandardAcl.toString.
func aclText(a *image.ACL) string {
	return fmt.Sprintf("StandardAcl[resourceType=%s, resourceName=%s, patternType=%s, "+
		"principal=%s, host=%s, operation=%s, permissionType=%s]",
		a.ResourceType, a.ResourceName, a.PatternType,
		a.Principal, a.Host, a.Operation, a.Permission)
}

// tokenText formats a delegation token like Kafka, including the unbalanced parentheses.
func tokenText(t *image.Token) string {
	return fmt.Sprintf("DelegationTokenDatatokenId=%s(owner=%s(tokenRequester=%s(renewers=%s, "+
		"issueTimestamp=%d, maxTimestamp=%d), expiryTimestamp=%d",
		t.ID, t.Owner, t.Requester, strings.Join(t.Renewers, " "), t.Issued, t.Max, t.Expires)
}
