package release

import (
	"strconv"
	"strings"
)

// A future line has the value major*minorsPerMajor + minor, which keeps all lines in order.
const minorsPerMajor = 100

// IsFuture reports whether r is newer than the tables. All lookups for such a line return the
// rows of [Newest], so a missing key, value, record or level does not prove that r rejects it.
func (r Release) IsFuture() bool { return r > Newest() }

// Known returns the line whose tables apply to r: [Newest] for a future line, and otherwise r.
func (r Release) Known() Release { return min(r, Newest()) }

// Next returns the first future line. It stands for a Kafka that is known only to be newer than
// the tables.
func Next() Release {
	majorText, minorText, _ := strings.Cut(lines[Newest()].name, ".")
	major, _ := strconv.Atoi(majorText) // the table has only valid names
	minor, _ := strconv.Atoi(minorText)
	return Release(major*minorsPerMajor + minor + 1)
}

// lastFutureMajor returns the highest major version that is accepted. A higher number is more
// likely a typo or a version of Confluent Platform.
func lastFutureMajor() int { return int(Next()/minorsPerMajor) + 1 }

// parseFuture returns the future line with the given numbers, and whether there is one.
func parseFuture(major int, minorText string) (Release, bool) {
	minor, err := strconv.Atoi(minorText)
	isValidMinor := err == nil && strconv.Itoa(minor) == minorText && 0 <= minor && minor < minorsPerMajor
	if !isValidMinor || major < 0 || major > lastFutureMajor() {
		return 0, false
	}
	future := Release(major*minorsPerMajor + minor)
	return future, future >= Next()
}
