package recovery

// A Rollout applies a finished plan to the nodes: it examines their disks, decides what happens to each
// node, and installs the seed. It never changes the plan.
type Rollout struct{ *Plan }

// Rollout returns the operations that apply the plan.
func (p *Plan) Rollout() Rollout { return Rollout{p} }
