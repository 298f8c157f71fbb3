package manifest

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// settingName matches a word that may be a key. A key without a dot, such as "listeners", is also
// an ordinary word, so it counts only in an assignment.
var settingName = text.LazyRegexp(`[\w-]+(\.[\w-]+)+|\w+=`)

// DescribeVariables returns a line that names the variable for each setting that a message
// mentions, or "" if there is no such setting. It is for a node that is configured through the
// environment, whose operator has no file to edit.
func DescribeVariables(message string) string {
	var pairs []string
	for _, word := range settingName().FindAllString(message, -1) {
		key := strings.TrimSuffix(word, "=")
		_, isKnown := release.ConfigKeyReleases(key)
		pair := VariableName(VariablePrefix, key) + " sets " + key
		if (isKnown || strings.HasPrefix(key, "listener.name.")) && !slices.Contains(pairs, pair) {
			pairs = append(pairs, pair)
		}
	}
	if strings.Contains(message, "--cluster-id") {
		pairs = append(pairs, ClusterIDVariable+" sets --cluster-id")
	}

	if len(pairs) == 0 {
		return ""
	}
	return "in the environment, " + strings.Join(pairs, "; ")
}
