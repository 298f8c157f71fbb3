package kafka

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ServerKind is the kind of software that answers at an address.
type ServerKind int

// The kinds of server.
const (
	KRaftNode       ServerKind = iota // includes every server that is not proved to be of another kind
	ZooKeeperBroker                   // also during a migration, until the broker restarts in KRaft mode
	OtherServer                       // serves Kafka's clients, but has no sign of KRaft or ZooKeeper
)

// KindOf classifies a server by its ApiVersions response, which does not depend on ACLs.
//
// Kafka lists the requests whose definition names the listener's type. Every KRaft broker has
// DescribeQuorum, and only a broker in ZooKeeper mode has LeaderAndIsr and UpdateMetadata.
func KindOf(versions *kmsg.ApiVersionsResponse) ServerKind {
	servesClients := listsRequest(versions, kmsg.Metadata)
	switch {
	case !servesClients || listsRequest(versions, kmsg.DescribeQuorum):
		return KRaftNode
	case listsRequest(versions, kmsg.LeaderAndISR) && listsRequest(versions, kmsg.UpdateMetadata):
		return ZooKeeperBroker
	case hasMetadataVersion(versions):
		return KRaftNode // a proxy or a managed service may hide requests
	default:
		return OtherServer
	}
}

// hasMetadataVersion reports whether a server supports or has finalized the feature metadata.version.
func hasMetadataVersion(versions *kmsg.ApiVersionsResponse) bool {
	isSupported := func(f kmsg.ApiVersionsResponseSupportedFeature) bool {
		return f.Name == release.MetadataVersionFeature
	}
	isFinalized := func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == release.MetadataVersionFeature
	}
	return slices.ContainsFunc(versions.SupportedFeatures, isSupported) ||
		slices.ContainsFunc(versions.FinalizedFeatures, isFinalized)
}

// NotKRaftError reports that a request needs a KRaft node, but the server is of another kind.
type NotKRaftError struct {
	Server string // HOST:PORT
	Kind   ServerKind
}

func (e *NotKRaftError) Error() string {
	if e.Kind == ZooKeeperBroker {
		return e.Server + " is a broker in ZooKeeper mode, not a KRaft node"
	}
	return e.Server + " is not an Apache Kafka broker, or is behind a proxy that hides KRaft"
}

// IsNotKRaft reports whether err wraps a [NotKRaftError].
func IsNotKRaft(err error) bool {
	_, ok := errors.AsType[*NotKRaftError](err)
	return ok
}

// requireSupport returns a usage error unless a server has a version of req that we support too.
func requireSupport(server string, versions *kmsg.ApiVersionsResponse, req kmsg.Request) error {
	isSupported := slices.ContainsFunc(versions.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == req.Key() && api.MinVersion <= req.MaxVersion()
	})
	if isSupported || req.Key() == int16(kmsg.ApiVersions) {
		return nil
	}

	if err := requireKRaft(server, versions); err != nil {
		return err // the kind of server explains the missing request
	}
	return fault.New(fault.Usage,
		"if this address is a broker, specify a controller; if it is a controller, specify a broker",
		"%s does not support %s requests", server, kmsg.NameForKey(req.Key()))
}

// requireKRaft returns a usage error that wraps a [NotKRaftError], unless the server is a KRaft node.
func requireKRaft(server string, versions *kmsg.ApiVersionsResponse) error {
	kind := KindOf(versions)
	if kind == KRaftNode {
		return nil
	}

	hint := "kraftctl supports only Apache Kafka, so use the tools of the server's vendor"
	if kind == ZooKeeperBroker {
		hint = "to check what blocks a migration to KRaft, run 'kraftctl migration' with this address"
	}
	return fault.New(fault.Usage, hint, "%w", &NotKRaftError{Server: server, Kind: kind})
}

// ListBrokers returns the cluster ID and the running brokers, but no topics. Unlike
// [Cluster.DescribeCluster], it works with brokers that are older than Kafka 2.8.
func (c *Cluster) ListBrokers(ctx context.Context, server string) (*kmsg.MetadataResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would request all topics
	return req.RequestWith(ctx, c.At(server))
}
