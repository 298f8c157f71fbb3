package facts

import "github.com/kraftctl/kraftctl/internal/finding"

// ServerLog is the application log of one or more Kafka servers.
type ServerLog struct {
	Path string `json:"path"`

	// IsArgument is true if the user has passed the log, and false if kraftctl has found it.
	IsArgument bool `json:"isArgument,omitempty"`

	// IsCut is true if only the end of the log was searched.
	IsCut bool `json:"isCut,omitzero"`

	// Errors are the most significant errors since the last start. For a ready node, they
	// are collected only from an argument, or by [collect.Result.LookAgain].
	Errors Fact[[]LogError] `json:"errors,omitzero"`

	// Recurring are the messages that the nodes keep logging, whether or not they are ready,
	// and those whose effect lasts.
	Recurring Fact[[]LogError] `json:"recurring,omitzero"`

	// ShutDownAt is the time, as logged, of the requested shutdown with which the log ends, if any.
	ShutDownAt string `json:"shutDownAt,omitempty"`

	// PredatesConfig is true if the node's configuration file was changed after the log's last entry.
	PredatesConfig bool `json:"predatesConfig,omitempty"`

	// Companions are the node's other log files, such as kafka-authorizer.log. They have no Errors.
	Companions []*ServerLog `json:"companions,omitempty"`

	// LastEntries quote the end of the log, oldest first. Secrets are redacted.
	LastEntries []string `json:"lastEntries,omitempty"`
	// NeighborErrors has the last error of each log file next to this one, by path. Secrets are redacted.
	NeighborErrors map[string]string `json:"neighborErrors,omitempty"`
}

// LogError is an error in a server log, or a message that recurs there.
type LogError struct {
	// Source names the container, if the log combines the output of several.
	Source string `json:"source,omitempty"`
	// Message is the logged line and its exception. Secrets are redacted.
	Message string `json:"message"`
	// Time is the timestamp of the message as logged, if it has one.
	Time string `json:"time,omitempty"`
	// Exit is the error with which the node exited, if Message is a warning that explains it.
	Exit string `json:"exit,omitempty"`

	// Count is the number of occurrences of a recurring message, and Seconds is the time from
	// the first to the last. Both are 0 in [ServerLog.Errors], and for a message that
	// matters because its effect lasts.
	Count   int `json:"count,omitempty"`
	Seconds int `json:"seconds,omitempty"`

	// Headline, Details, Cause and Fix are empty unless package explain recognizes the message.
	// Headline names the fault, and Details is the part of Cause that Headline does not repeat.
	Headline string `json:"headline,omitempty"`
	Details  string `json:"details,omitempty"`
	Cause    string `json:"cause,omitempty"`
	finding.Fix
	// Harmless is true if the message may not be a problem at all.
	Harmless bool `json:"harmless,omitempty"`
	// LacksReplicas is true if the message is about a write that other brokers did not replicate.
	LacksReplicas bool `json:"lacksReplicas,omitempty"`
	// NonFatal is true if the log does not show that the error stopped the node.
	NonFatal bool `json:"nonFatal,omitempty"`
	// IsAboutPeer is true if the message is about a failed connection to another node.
	IsAboutPeer bool `json:"isAboutPeer,omitempty"`
	// PeerID is the ID of that node, if the message names it.
	PeerID *int32 `json:"peerId,omitempty"`
	// IsRefusedClient is true if the message only records a login or a request that the node has refused.
	IsRefusedClient bool `json:"isRefusedClient,omitempty"`
	// IsSymptom is true for a warning that a node logged after it had started and lost the quorum leader.
	IsSymptom bool `json:"isSymptom,omitempty"`
	// Storage is set if the message reports an I/O error.
	Storage *StorageFault `json:"storage,omitempty"`
}

// StorageFault is the serializable form of an [explain.StorageFault].
type StorageFault struct {
	IsFull bool     `json:"isFull,omitempty"`
	Paths  []string `json:"paths,omitempty"`
}

// IsSameMessage reports whether two messages are from the same node and have the same
// explanation. Messages without an explanation count as the same.
func (e LogError) IsSameMessage(other LogError) bool {
	return other.Source == e.Source && other.Cause == e.Cause && other.IsRefusedClient == e.IsRefusedClient
}
