// This file defines the tasks that a [Session] runs with the agent, which is the kraftctl
// process that accesses a node's volumes from inside the cluster.

package kube

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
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

// Output receives an archive. Reset discards what an earlier attempt has written.
type Output interface {
	io.Writer
	Reset() error
}

// CollectTask returns a task that writes the member's archive, as kraftctl backup does.
func CollectTask(member *Member, out Output) *Task {
	prepare := func(c *container) (*invocation, error) {
		request, err := member.collectRequest(c)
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

// DeliverTask returns a task that stores files next to the member's metadata log directory.
// open returns the files as a tar stream, and is called once for each attempt. If
// mustBeStopped is true, the task fails while Kafka is using the directory.
func DeliverTask(member *Member, plan PlanLocation, mustBeStopped bool, open func() io.Reader) *Task {
	prepare := func(c *container) (*invocation, error) {
		logDir, err := member.logDirectoryIn(c, plan)
		if err != nil {
			return nil, err
		}
		args := []string{"receive", fmt.Sprintf("--require-stopped=%t", mustBeStopped), logDir}
		return &invocation{args: args, stdin: open(), stdout: io.Discard}, nil
	}
	return &Task{Member: member, access: writeAccess, prepare: prepare}
}

// InstallRequest describes the changes that "kraftctl agent install" makes to a stopped node. The
// paths are those that Kafka's container uses.
type InstallRequest struct {
	Delivery  string   // the name under which the files arrive
	MoveAside []string // the log directories to rename
}

// InstallTask returns a task that stores files as [DeliverTask] does, and then carries out their
// recovery plan. The member's configuration must be known.
func InstallTask(member *Member, request InstallRequest, open func() io.Reader) *Task {
	prepare := func(c *container) (*invocation, error) {
		args := []string{"install", fmt.Sprintf("--node-id=%d", member.Config.NodeID), "--delivery=" + request.Delivery}
		for _, dir := range slices.Concat([]string{member.Config.MetadataLogDir}, request.MoveAside) {
			location, isOnVolume := member.locate(member.kafka, dir)
			actual, isWritable := member.pathIn(c, location, writeAccess)
			if !isOnVolume || !isWritable {
				return nil, errUnsuitable
			}
			args = append(args, actual)
		}
		return &invocation{args: args, stdin: open(), stdout: io.Discard}, nil
	}
	return &Task{Member: member, access: writeAccess, mayProvision: true, prepare: prepare}
}
