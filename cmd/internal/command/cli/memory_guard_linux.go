package cli

import (
	"fmt"
	"math"
	"os"

	"golang.org/x/sys/unix"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// resourceCeilings returns the limits that ulimit sets on the memory of this process. They also count
// mappings that occupy no memory, of which the Go runtime has many.
func resourceCeilings() []memoryCeiling {
	// The sizes are in pages (proc_pid_statm(5)). They stay 0 without /proc.
	var mapped, data, other int64
	statm, _ := fsx.OS{}.ReadFile("/proc/self/statm")
	_, _ = fmt.Sscan(string(statm), &mapped, &other, &other, &other, &other, &data)

	// The runtime reserves the address space of its heap in steps of this size.
	const arenaBytes = 64 << 20
	pageBytes := int64(os.Getpagesize())
	limits := []struct {
		resource int
		option   string
		used     int64
	}{
		{resource: unix.RLIMIT_DATA, option: "-d", used: data * pageBytes},
		{resource: unix.RLIMIT_AS, option: "-v", used: mapped*pageBytes + arenaBytes},
	}

	var ceilings []memoryCeiling
	for _, limit := range limits {
		var current unix.Rlimit
		if err := unix.Getrlimit(limit.resource, &current); err != nil || current.Cur > math.MaxInt64 {
			continue
		}
		ceilings = append(ceilings, memoryCeiling{
			bytes:          int64(current.Cur), //nolint:gosec // checked above
			outsideRuntime: max(0, limit.used-readMemoryUse().total),
			origin:         fmt.Sprintf("'ulimit %s' sets", limit.option),
			hint:           fmt.Sprintf("if you trust the input, raise the limit with 'ulimit %s'", limit.option),
		})
	}
	return ceilings
}
