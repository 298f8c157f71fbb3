package cli

import (
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// lowNice is the nice value for long work. At this value, a Kafka node on the same machine
// gets about ten times as much of a busy processor as kraftctl.
const lowNice = 10

// lowerPriority raises the nice value of the process to at least lowNice. It ignores errors,
// because the command works at any priority.
func lowerPriority() {
	// On Linux each thread has its own priority, which new threads inherit.
	threads, err := fsx.OS{}.ReadDir("/proc/self/task")
	if err != nil {
		return
	}

	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name()) // the entries are thread IDs
		if nice, err := niceValue(id); err == nil && nice < lowNice {
			_ = unix.Setpriority(unix.PRIO_PROCESS, id, lowNice)
		}
	}
}

// niceValue returns the nice value of a thread, or of the calling thread if id is 0.
func niceValue(id int) (int, error) {
	// The system call returns 20 minus the nice value, so that its result is never negative.
	priority, err := unix.Getpriority(unix.PRIO_PROCESS, id)
	return 20 - priority, err
}
