// This file implements recover apply for k8s:// addresses. It writes the plan to the
// volumes of the pods. One controller, the seed node, also receives the recovered metadata log.

package rescue

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source/kube"
)

// delivery is the task that writes the plan to one node.
type delivery struct {
	*kube.Task
	isRequired bool // the recovery must not proceed without it
}

// applyToPods writes the plan to the volumes of the pods.
func (o *recoverOptions) applyToPods(app *cli.App, nodes podNodes, plan *recovery.Plan) error {
	if obstacle := o.Pods.FindObstacle(plan); obstacle != nil {
		return fault.New(obstacle.Code, obstacle.Hint,
			"cannot apply the recovery plan: %s; nothing was written", obstacle.Error())
	}
	if err := plan.CheckApplicable(o.hash, o.Consent); err != nil {
		return err
	}
	if cluster, isStrimzi := o.Pods.(strimziNodes); isStrimzi {
		return cluster.install(app, plan)
	}

	seed, others, skipped := nodes.planDeliveries(plan)
	for _, warning := range skipped {
		app.Warn(warning, "When this broker starts, kraftctl will not check that its disks match the recovery plan.")
	}

	// The seed node comes last. Until it has the recovered log, the plan only keeps the other
	// nodes from starting with their old logs, so an interrupted run cannot result in two quorums.
	received, err := deliver(app, others)
	if err != nil {
		return err
	}
	if _, err := deliver(app, []delivery{seed}); err != nil {
		return err
	}
	received = append(received, seed.Member.Name())

	slices.Sort(received)
	summary := fmt.Sprintf("Wrote the recovered metadata log to the volume of %s, and the plan to the volumes of %s.\n",
		seed.Member.Name(), text.And(received))
	remainingSteps := plan.Steps[1:] // the first step is to run this command
	return app.Print(plan.Report(), cli.Text(summary+recovery.StepsText(remainingSteps)))
}

// planDeliveries returns the deliveries for the seed node and for the others, and a warning for
// each broker that will not receive the plan. FindObstacle must have returned nil for plan.
func (nodes podNodes) planDeliveries(plan *recovery.Plan) (seed delivery, others []delivery, skipped []error) {
	files := plan.Delivery(plan.Seed.NodeID)
	for _, node := range nodes {
		isSeed := node.id == plan.Seed.NodeID
		isRequired := isSeed || node.isUnsafeWithout(plan)
		if node.HasNoVolume() && !isRequired {
			continue
		}

		location, err := node.LocatePlan(node.logDir)
		if err != nil {
			skipped = append(skipped,
				fmt.Errorf("cannot store the recovery plan on the volume of pod %s: %w", node.Name(), err))
			continue
		}

		mustBeStopped := node.isControllerIn(plan)
		task := kube.DeliverTask(node.Member, location, mustBeStopped, streamTo(node, files))
		if isSeed {
			seed = delivery{Task: task, isRequired: true}
		} else {
			others = append(others, delivery{Task: task, isRequired: isRequired})
		}
	}
	return seed, others, skipped
}

// streamTo returns a function that opens the stream of files for a node.
func streamTo(node *podNode, files *recovery.Delivery) func() io.Reader {
	return func() io.Reader {
		reader, writer := io.Pipe()
		go func() { writer.CloseWithError(files.Write(writer, node.id)) }()
		return reader
	}
}

// isUnsafeWithout reports whether the node could form a second quorum unless it receives plan.
// A surviving voter could start with its old metadata log, and another controller could
// bootstrap a new cluster. The second risk for a pod without a volume is left to FindObstacle.
func (n *podNode) isUnsafeWithout(plan *recovery.Plan) bool {
	if slices.Contains(plan.Quorum.Surviving, n.id) {
		return true
	}
	return n.isControllerIn(plan) && n.mayBootstrap && !n.HasNoVolume()
}

// deliver runs the deliveries, and returns the names of the pods that received the plan. A
// failed delivery is an error if it is required, and otherwise causes a warning.
func deliver(app *cli.App, deliveries []delivery) (received []string, err error) {
	tasks := sliceutil.Map(deliveries, func(d delivery) *kube.Task { return d.Task })
	if err := app.Opener.RunOnVolumes(context.Background(), tasks); err != nil {
		return nil, fmt.Errorf("do not start the pods yet, because some may lack the recovery plan: %w", err)
	}

	for _, d := range deliveries {
		name := d.Member.Name()
		switch {
		case d.Err == nil:
			received = append(received, name)
		case d.isRequired:
			return nil, fmt.Errorf("do not start the pods yet: cannot write the recovery plan to the volume of %s: %w",
				name, d.Err)
		default:
			app.Warn(fmt.Errorf("cannot write the recovery plan to the volume of %s: %w", name, d.Err),
				"If you listed this node in --dead, delete its PersistentVolumeClaim before you start the pods. "+
					"Otherwise, a controller could start with its old metadata log and form a second quorum.")
		}
	}
	return received, nil
}
