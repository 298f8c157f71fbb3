// This file defines the tasks that a [Session] runs with the agent, which is the kraftctl
// process that accesses a node's volumes from inside the cluster.

package kube

import (
	"bytes"
	"encoding/json"
	"io"

	"github.com/kraftctl/kraftctl/access/source/transport"
)

// Task is one run of the agent on the volumes of a member.
type Task struct {
	Member *Member
	// Err is the result. [Session.Run] sets it.
	Err error

	access accessMode // how a helper mounts the volumes

	// mayProvision allows a helper to mount a pending claim. Many storage classes create the
	// volume only then.
	mayProvision bool

	// prepare returns the agent's arguments and streams for one attempt in container c. It
	// returns errUnsuitable if c lacks the mounts that the task needs.
	prepare func(c *container) (*invocation, error)
}

// invocation holds the arguments and streams for one run of the agent.
type invocation struct {
	args   []string
	stdin  io.Reader
	stdout io.Writer
}

// CollectTask returns a task that writes the member's archive, as kraftctl backup does.
func CollectTask(member *Member, out transport.Output) *Task {
	prepare := func(c *container) (*invocation, error) {
		request, err := member.collectRequest(c, readAccess)
		if err != nil {
			return nil, err
		}
		input, err := json.Marshal(request)
		if err != nil {
			return nil, err
		}
		if err := out.Reset(); err != nil {
			return nil, err
		}
		return &invocation{args: []string{"backup"}, stdin: bytes.NewReader(input), stdout: out}, nil
	}
	return &Task{Member: member, access: readAccess, prepare: prepare}
}

// InstallTask returns a task that runs one phase of a recovery on the member's volumes. open returns
// the agent's input, and is called once for each attempt with the location of the node's data.
func InstallTask(member *Member, open func(*CollectRequest) io.ReadCloser, out transport.Output) *Task {
	// A node that may be running is only examined.
	access := writeAccess
	if member.HasStartedKafka() {
		access = readAccess
	}

	prepare := func(c *container) (*invocation, error) {
		request, err := member.collectRequest(c, access)
		if err != nil {
			return nil, err
		}
		if err := out.Reset(); err != nil {
			return nil, err
		}
		return &invocation{args: []string{"install"}, stdin: open(request), stdout: out}, nil
	}
	return &Task{Member: member, access: access, mayProvision: true, prepare: prepare}
}
