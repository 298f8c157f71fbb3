package corpus

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing/fstest"
)

// DamageAtRandom returns a copy of intact in which the metadata log in the directory dir has one
// fault, and a description of that fault. The result depends only on the arguments.
func DamageAtRandom(intact fstest.MapFS, dir string, seed uint64) (damaged fstest.MapFS, description string) {
	random := rand.New(rand.NewPCG(seed, seed)) //nolint:gosec // the cases must be repeatable
	d := logDir{files: maps.Clone(intact), path: dir + "/"}

	// A young cluster has no snapshot yet.
	if len(d.list(".checkpoint")) > 0 && random.IntN(3) == 0 {
		d.removeSnapshots()
		description = "no snapshots, "
	}

	// The position relative to the end of the log matters most, so prefer the newest segment.
	segments := d.list(".log")
	name := segments[len(segments)-1]
	if random.IntN(2) == 0 {
		name = segments[random.IntN(len(segments))]
	}
	return d.files, description + d.damageSegment(name, random)
}

// damageSegment applies a random fault to a segment, and describes it.
func (d logDir) damageSegment(name string, random *rand.Rand) string {
	data := d.read(name)
	batches := findBatches(data)
	batch := batches[random.IntN(len(batches))]
	position := random.IntN(len(data))

	var fault string
	switch random.IntN(8) {
	case 0:
		d.remove(name)
		return name + " deleted"
	case 1:
		fault = fmt.Sprintf("batch at byte %d deleted", batch.start)
		data = deleteBatch(data, batch)
	case 2:
		fault = fmt.Sprintf("cut off at byte %d", position)
		data = data[:position]
	case 3:
		page := position - position%pageSize
		fault = fmt.Sprintf("page at byte %d zeroed", page)
		clear(data[page:min(page+pageSize, len(data))])
	case 4, 5:
		// The CRC does not cover the first fields of a batch, and Kafka treats each differently.
		position = batch.start + random.IntN(crcField)
		fallthrough
	default:
		bit := random.IntN(8)
		fault = fmt.Sprintf("bit %d of byte %d flipped", bit, position)
		data[position] ^= 1 << bit
	}
	d.write(name, data)
	return name + " " + fault
}

// list returns the sorted base names of the files that have a suffix.
func (d logDir) list(suffix string) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		if strings.HasPrefix(name, d.path) && strings.HasSuffix(name, suffix) {
			names = append(names, path.Base(name))
		}
	}
	return names
}
