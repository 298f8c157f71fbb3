// This file compares a broker's endpoints before and after a registration. The edit of a
// timeline.BrokerRegistered change holds both lists.

package health

import "github.com/kraftctl/kraftctl/inspect/timeline"

// hasNewEndpoints reports whether a broker registered with other endpoints than before.
func hasNewEndpoints(change timeline.Change) bool {
	return change.Kind == timeline.BrokerRegistered && len(change.Edit.DescribeEndpointChanges()) > 0
}

// isPlainRestart reports whether a broker registered again without changing its endpoints.
func isPlainRestart(change timeline.Change) bool {
	isReregistration := change.Kind == timeline.BrokerRegistered && change.Edit.Before != nil
	return isReregistration && !hasNewEndpoints(change)
}

// dropsEndpoint reports whether a registration with new endpoints changes or removes a listener.
func dropsEndpoint(change timeline.Change) bool {
	before, after := change.Edit.Endpoints()
	for name, address := range before {
		if after[name] != address {
			return true
		}
	}
	return false
}
