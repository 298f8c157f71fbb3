// This file compares a broker's endpoints before and after a registration. The edit of a
// timeline.BrokerRegistered change holds both lists.

package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/timeline"
)

// hasNewEndpoints reports whether a broker registered with other endpoints than before.
func hasNewEndpoints(change timeline.Change) bool {
	edit := change.Edit
	if change.Kind != timeline.BrokerRegistered || edit.Before == nil || edit.After == nil {
		return false
	}
	return !maps.Equal(endpointsByListener(edit.Before), endpointsByListener(edit.After))
}

// isPlainRestart reports whether a broker registered again without changing its endpoints.
func isPlainRestart(change timeline.Change) bool {
	isReregistration := change.Kind == timeline.BrokerRegistered && change.Edit.Before != nil
	return isReregistration && !hasNewEndpoints(change)
}

// dropsEndpoint reports whether a registration with new endpoints changes or removes a listener.
func dropsEndpoint(change timeline.Change) bool {
	after := endpointsByListener(change.Edit.After)
	for name, address := range endpointsByListener(change.Edit.Before) {
		if after[name] != address {
			return true
		}
	}
	return false
}

// describeEndpointChanges returns a clause for each listener that a registration changes.
func describeEndpointChanges(change timeline.Change) []string {
	before := endpointsByListener(change.Edit.Before)
	after := endpointsByListener(change.Edit.After)

	var clauses []string
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if address, exists := after[name]; !exists {
			clauses = append(clauses, fmt.Sprintf("listener %s at %s was removed", name, before[name]))
		} else if address != before[name] {
			clauses = append(clauses, fmt.Sprintf("listener %s changed from %s to %s", name, before[name], address))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if _, existed := before[name]; !existed {
			clauses = append(clauses, fmt.Sprintf("listener %s was added at %s", name, after[name]))
		}
	}
	return clauses
}

// endpointsByListener parses a list such as "INTERNAL://a:9092,EXTERNAL://b:9094" into the
// address of each listener. list must not be nil.
func endpointsByListener(list *string) map[string]string {
	endpoints := map[string]string{}
	for endpoint := range strings.SplitSeq(*list, ",") {
		if listener, address, isValid := strings.Cut(endpoint, "://"); isValid {
			endpoints[listener] = address
		}
	}
	return endpoints
}
