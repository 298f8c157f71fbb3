package scenario

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
)

// decodeCluster converts expanded facts. Metadata and key stores have no JSON form in package
// collect, so they are taken out first and decoded separately.
func decodeCluster(t testing.TB, given object) *facts.Cluster {
	t.Helper()
	live := take(given, "liveMetadata")
	stored := take(valueOf(given["storedMetadata"]), "state")
	later := take(valueOf(given["secondLook"]), "metadata")

	type nodeParts struct{ state, stores, dynamicStores any }
	var parts []nodeParts
	var details []nodeDetails
	for _, value := range given["nodes"].([]any) {
		node := value.(object)
		parts = append(parts, nodeParts{
			state:         take(valueOf(node["metadataLog"]), "state"),
			stores:        take(node, "stores"),
			dynamicStores: take(node, "dynamicStores"),
		})
		details = append(details, takeNodeDetails(t, node))
	}

	var cluster facts.Cluster
	convert(t, given, &cluster)
	cluster.LiveMetadata = decodeFact(t, live, decodeMetadata)
	if stored != nil {
		cluster.StoredMetadata.Value.State = decodeMetadata(t, stored)
	}
	if later != nil {
		cluster.SecondLook.Metadata = decodeFact(t, later, decodeMetadata)
	}
	for i, node := range cluster.Nodes {
		if node.MetadataLog.Known() {
			node.MetadataLog.Value.State = decodeMetadata(t, parts[i].state)
		}
		node.Stores = decodeListenerStores(t, parts[i].stores)
		node.DynamicStores = decodeListenerStores(t, parts[i].dynamicStores)
		details[i].applyTo(node, cluster.Version.Value)
	}
	cluster.InferRoles(nil)
	return &cluster
}

// valueOf returns the object that an observed or assumed fact holds.
func valueOf(fact any) object {
	value, _ := fact.(object)
	if assumed, ok := value["assumed"].(object); ok {
		return assumed
	}
	return value
}

// decodeFact converts a fact, using decode for its value. A nil fact was not collected.
func decodeFact[T any](t testing.TB, given any, decode func(testing.TB, any) T) facts.Fact[T] {
	t.Helper()
	var raw facts.Fact[json.RawMessage]
	if given != nil {
		convert(t, given, &raw)
	}

	fact := facts.Fact[T]{Certainty: raw.Certainty, Reason: raw.Reason}
	if raw.Known() {
		fact.Value = decode(t, raw.Value)
	}
	return fact
}

// decodeListenerStores converts the facts about key stores, which are keyed by listener name.
func decodeListenerStores(t testing.TB, given any) map[string]facts.Fact[facts.Stores] {
	t.Helper()
	if given == nil {
		return nil
	}
	return convertValues(given.(object), func(_ string, fact any) facts.Fact[facts.Stores] {
		return decodeFact(t, fact, decodeStores)
	})
}

// decodeStores converts the key store and the truststore of one listener.
func decodeStores(t testing.TB, given any) facts.Stores {
	t.Helper()
	var stores struct {
		Failure      *facts.Reason `json:"failure"`
		Chain        [][]byte      `json:"chain"`
		Trusted      [][]byte      `json:"trusted"`
		NoTruststore bool          `json:"noTruststore"`
		AnyHostName  bool          `json:"anyHostName"`
	}
	convert(t, given, &stores)
	if stores.Failure != nil {
		return facts.Stores{Failure: stores.Failure}
	}

	chain, chainErr := x509.ParseCertificates(slices.Concat(stores.Chain...))
	anchors, anchorsErr := x509.ParseCertificates(slices.Concat(stores.Trusted...))
	if err := errors.Join(chainErr, anchorsErr); err != nil {
		t.Fatalf("invalid facts: %v", err)
	}
	return facts.Stores{Opened: kafka.NewStores(chain, anchors, !stores.NoTruststore, stores.AnyHostName)}
}
