package release

import (
	"fmt"
	"strconv"
	"strings"
)

// Patch is the third number of a Kafka version. The zero value stands for the newest patch
// release of a line, whose behavior the rest of this package describes.
type Patch struct {
	number int
	known  bool // false if the version has no patch number
}

// PatchOf returns the patch number in a version or an image tag, such as "3.9.0",
// "3.9.0-debian-12-r4" or "7.9.0-ccs". It returns the zero Patch if there is none, and for
// vendor builds such as "3.9.0.redhat-00001", which may contain later fixes.
func PatchOf(version string) Patch {
	numbers, _, _ := strings.Cut(version, "-")
	_, afterMajor, _ := strings.Cut(numbers, ".")
	_, afterMinor, _ := strings.Cut(afterMajor, ".")
	number, err := strconv.Atoi(afterMinor)
	if err != nil {
		return Patch{} // the patch number is missing or has a vendor's suffix
	}

	// Confluent numbers its patch releases independently. Only patch 0 corresponds to a
	// version of Apache Kafka.
	_, confluentErr := ParseConfluent(numbers)
	isConfluent := confluentErr == nil
	if isConfluent && number > 0 {
		return Patch{}
	}
	return Patch{number: number, known: true}
}

// PatchDefect is a bug in the first patch releases of a line that a later patch fixed.
// TestPatchDefects in package conformance confirms the last affected version and the first fixed one.
type PatchDefect struct {
	Issue   string  // the ID in Kafka's issue tracker
	line    Release // the affected release line
	fixedIn int     // the first patch number without the defect
}

// AdvertisesWildcardController means that a controller listener that binds to 0.0.0.0 and is
// missing from advertised.listeners is advertised as 0.0.0.0, which Kafka rejects.
var AdvertisesWildcardController = PatchDefect{Issue: "KAFKA-18281", line: V3_9, fixedIn: 1}

// Affects reports whether a version has the defect.
func (d PatchDefect) Affects(r Release, p Patch) bool {
	return r == d.line && p.known && p.number < d.fixedIn
}

// FixedIn returns the first version without the defect, such as "3.9.1".
func (d PatchDefect) FixedIn() string { return fmt.Sprintf("%s.%d", d.line, d.fixedIn) }
