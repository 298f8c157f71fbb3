package finding

// This file has the declarations from which a report is grouped and sorted. A rule states its impact
// and its causes once, next to its name.

// Impact is what a fault does to a cluster. The severity of a finding reflects how certain and
// widespread that is.
type Impact int8

const (
	// Latent is a mistake in a configuration or on a disk. As an error, it keeps a node from working.
	// As a warning, it is only advice.
	Latent Impact = iota
	// Degraded means that a running cluster has a fault, although most clients may work.
	Degraded
	// Outage means that the quorum or some partitions are unavailable, if the finding is an error.
	Outage
	// Danger means that records or metadata will be lost if nodes start or keep running.
	Danger
	// MetadataLoss means that the cluster has lost its metadata, or has two versions of it. Even a
	// suspicion must be read before the fix of any other error.
	MetadataLoss
)

// Causes are the faults from which the findings of a rule can follow. A report lists such a finding
// under its cause, without its own fix.
type Causes struct {
	InCluster []*Rule // a finding anywhere in the same cluster
	OnNode    []*Rule // a finding about the same node

	// AnyError adds the errors in a node's files, whatever their rule.
	AnyError ErrorScope
}

// ErrorScope selects the nodes whose errors are a cause.
type ErrorScope int8

// The values of [Causes.AnyError].
const (
	OfNoNode     ErrorScope = iota
	OfSameNode              // the node whose files the finding is about
	OfController            // any controller, unless the finding is about another one
)

// Effects is the reverse of [Causes]. It is for a link that the other rule cannot declare, because
// its package must not import this rule.
type Effects struct {
	InCluster []*Rule
	OnNode    []*Rule
	Keys      []string // any finding in the same cluster that has one of these values in Key

	// NotOfItsNode is true if the fault may lie elsewhere than on the node in whose files it shows.
	// It then does not count for [Causes.AnyError].
	NotOfItsNode bool
}

// IsFault reports whether f can explain why clients fail. Every error can, and so can a warning about
// something that has already happened.
func (f Finding) IsFault() bool {
	hasHappened := f.Impact != Latent && f.Impact != Danger
	return f.Severity == Error || f.Severity == Warning && hasHappened
}

// IsCause reports whether f is a fault that names what to repair.
func (f Finding) IsCause() bool { return f.IsFault() && !f.IsSymptom }
