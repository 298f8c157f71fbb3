package source

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// noNodeID stands for a node ID that was not passed.
const noNodeID = -1

// nodeDirPattern matches ID=DIR, such as 3=/var/lib/kafka. The ID has at most nine digits,
// so it fits in an int32.
var nodeDirPattern = text.LazyRegexp(`^\d{1,9}=.+$`)

// SplitNodeIDs splits arguments of the form [ID=]DIR into parallel lists of paths and node IDs.
// The ID is -1 for an argument without one.
func SplitNodeIDs(args []string) (paths []string, nodeIDs []int32) {
	for _, arg := range args {
		id, path := splitNodeID(arg)
		paths = append(paths, path)
		nodeIDs = append(nodeIDs, id)
	}
	return paths, nodeIDs
}

// splitNodeID splits an argument of the form [ID=]DIR. The ID is noNodeID if there is none.
func splitNodeID(arg string) (id int32, path string) {
	if !nodeDirPattern().MatchString(arg) {
		return noNodeID, arg
	}
	digits, path, _ := strings.Cut(arg, "=")
	number, _ := strconv.ParseInt(digits, 10, 32) // the pattern guarantees success
	return int32(number), path
}
