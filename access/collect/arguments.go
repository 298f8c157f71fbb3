package collect

import (
	"errors"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/transport"
)

// accessOf returns the value of [facts.Cluster.Access]. opener may be nil.
func accessOf(set *source.Set, opener *source.Opener) facts.Access {
	var access facts.Access
	for _, input := range set.Unusable {
		if source.IsHost(input.Name) && !source.IsKubernetes(input.Name) {
			access.UnreadHosts = append(access.UnreadHosts, input.Name)
		}
		if failure, ok := errors.AsType[*transport.Error](input.Err); ok && failure.Problem == transport.Unreachable {
			access.UnreachableHosts++
		}
	}
	if opener != nil {
		access.Flags = opener.AccessFlags()
	}
	return access
}
