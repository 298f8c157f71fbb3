package explain

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// filePlaceholder stands, in a headline of the catalog, for the file that the logged message names.
const filePlaceholder = "{file}"

var (
	// partitionFile captures the partition and the file name in the path of a partition's state file.
	partitionFile = text.LazyRegexp(`/([\w.-]+-\d+)/(leader-epoch-checkpoint|partition\.metadata)\b`)

	// offsetCheckpoint matches the name of a checkpoint file of a whole log directory.
	offsetCheckpoint = text.LazyRegexp(`\b(recovery-point|replication|log-start|cleaner)-offset-checkpoint\b`)

	// capitalizedWord matches a first word such as "The" or "A", but not "ZooKeeper" or "SCRAM".
	capitalizedWord = text.LazyRegexp(`^[A-Z][a-z]*\b`)
)

// properNouns keep their capital letter at the start of a headline.
var properNouns = []string{"Java", "Kafka", "Kerberos", "Strimzi"}

// Summarize splits the cause into a headline that names the fault, and the sentences that the
// headline does not repeat, which may be none. logged is the text in which m was found.
func (m *Message) Summarize(logged string) (headline, details string) {
	file := describeFile(logged)
	lacksFile := file == "" && strings.Contains(m.headline, filePlaceholder)
	if m.headline != "" && !lacksFile {
		return strings.ReplaceAll(m.headline, filePlaceholder, file), m.Cause
	}

	headline, details, _ = strings.Cut(m.Cause, ". ")
	if word := capitalizedWord().FindString(headline); !slices.Contains(properNouns, word) {
		headline = strings.ToLower(word) + headline[len(word):]
	}
	return strings.TrimSuffix(headline, "."), details
}

// describeFile returns a phrase such as "the leader-epoch-checkpoint of orders-1" for the first
// state file in a logged message, or "" if there is none.
func describeFile(logged string) string {
	if groups := partitionFile().FindStringSubmatch(logged); groups != nil {
		return "the " + groups[2] + " of " + groups[1]
	}
	return offsetCheckpoint().FindString(logged)
}
