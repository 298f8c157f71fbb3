package quorum

import (
	"context"
	"errors"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// Change describes a change to the quorum that was made, or that a dry run would make.
type Change struct {
	Changed bool     `json:"changed"`
	Steps   []string `json:"actions"`        // the steps taken, in order
	Next    []string `json:"next,omitempty"` // the steps that remain for the operator
}

// step is a single request that changes the quorum.
type step struct {
	description string // an entry for Change.Steps
	apply       func() error
}

// planFunc returns the next step for a quorum, or nil if it is in the desired state.
type planFunc func(*Status) (*step, error)

// previewStep reports the first step from plan without applying it. The Change is never nil.
func previewStep(ctx context.Context, c *kafka.Cluster, plan planFunc) (*Change, error) {
	change := &Change{Steps: []string{}}
	next, err := nextStep(ctx, c, plan)
	if err == nil && next != nil {
		change.addStep(next)
	}
	return change, err
}

// applySteps applies the steps from plan until none is left. It reads the status again after
// every step, because Kafka's response does not prove that a change took effect. Temporary
// errors are retried until ctx is done.
//
// The Change is never nil. On error, it lists the steps that were completed.
func applySteps(ctx context.Context, c *kafka.Cluster, plan planFunc) (*Change, error) {
	change := &Change{Steps: []string{}}

	// No request to change the quorum is sent before a leader has reported its status.
	hasStarted := false
	trackedPlan := func(s *Status) (*step, error) {
		hasStarted = true
		return plan(s)
	}

	for {
		var applied *step
		gaveUp, err := retryUntilDone(ctx, func() (retry bool, err error) {
			applied, err = applyNextStep(ctx, c, trackedPlan)
			return err != nil && !isPermanent(err), err
		})
		if gaveUp {
			return change, unfinishedError(ctx, err, hasStarted)
		}
		if err != nil {
			return change, err
		}
		if applied == nil {
			return change, nil
		}
		change.addStep(applied)
	}
}

func (c *Change) addStep(s *step) {
	c.Changed = true
	c.Steps = append(c.Steps, s.description)
}

// isPermanent reports whether err is a usage error or a conflict, which only the user can resolve.
func isPermanent(err error) bool {
	kind := fault.KindOf(err)
	return kind == fault.Usage || kind == fault.Conflict
}

// unfinishedError returns the error for a change that was retried until ctx was done.
func unfinishedError(ctx context.Context, cause error, hasStarted bool) error {
	const resumeHint = "run the same command again to resume"
	wasInterrupted := errors.Is(ctx.Err(), context.Canceled)

	switch {
	case wasInterrupted && hasStarted:
		return fault.New(fault.Findings, resumeHint, "interrupted before the quorum change was complete")
	case wasInterrupted:
		return fault.New(fault.Findings, "", "interrupted before the quorum change could start")
	case hasStarted:
		return fault.New(fault.Findings, resumeHint, "timed out before the quorum change was complete: %w", cause)
	}

	timeout := fault.New(fault.Findings, "", "timed out before the quorum change could start: %w", cause)
	if explained, ok := errors.AsType[*fault.Error](cause); ok {
		timeout.Details = explained.Details
		timeout.Hint = explained.Hint
		timeout.HintCommand = explained.HintCommand
	}
	return timeout
}

// applyNextStep applies the next step from plan and returns it, or nil if none is left.
func applyNextStep(ctx context.Context, c *kafka.Cluster, plan planFunc) (*step, error) {
	next, err := nextStep(ctx, c, plan)
	if err != nil || next == nil {
		return nil, err
	}
	if err := next.apply(); err != nil {
		return nil, err
	}
	return next, nil
}

// nextStep reads the current status of the quorum and passes it to plan.
func nextStep(ctx context.Context, c *kafka.Cluster, plan planFunc) (*step, error) {
	status, err := Describe(ctx, c, c.Servers()...)
	if err != nil {
		return nil, err
	}
	return plan(status)
}
