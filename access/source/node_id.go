package source

import (
	"strconv"

	"github.com/kraftctl/kraftctl/internal/text"
)

// nodeDirPattern matches ID=DIR, such as 3=/var/lib/kafka. The ID has at most nine digits,
// so it fits in an int32.
var nodeDirPattern = text.LazyRegexp(`^(\d{1,9})=(.+)$`)

// SplitNodeIDs splits arguments of the form [ID=]DIR into parallel lists of paths and node IDs.
// The ID is -1 for an argument without one.
func SplitNodeIDs(args []string) (paths []string, nodeIDs []int32) {
	for _, arg := range args {
		id := int64(-1)
		if match := nodeDirPattern().FindStringSubmatch(arg); match != nil {
			id, _ = strconv.ParseInt(match[1], 10, 32) // the pattern guarantees success
			arg = match[2]
		}
		paths = append(paths, arg)
		nodeIDs = append(nodeIDs, int32(id))
	}
	return paths, nodeIDs
}
