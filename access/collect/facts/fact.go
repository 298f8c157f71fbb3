package facts

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Certainty describes how well a fact is established. A greater value is more certain.
type Certainty int8

// The levels of certainty, in ascending order.
const (
	Unknown  Certainty = iota // the fact could not be determined, or was not requested
	Assumed                   // the fact is probably true, but was not seen
	Observed                  // the fact was read from a disk or a server, or stated by the user
)

// Fact is a value together with its certainty. The zero Fact is unknown because it was
// not collected.
type Fact[T any] struct {
	Value     T // meaningless if the fact is unknown
	Certainty Certainty
	Reason    Reason // why the fact is unknown, or what is being assumed
}

// Observe returns an observed fact.
func Observe[T any](value T) Fact[T] {
	return Fact[T]{Value: value, Certainty: Observed}
}

// Assume returns an assumed fact. The assumption is a clause that completes the sentence
// "This assumes that ...".
func Assume[T any](value T, assumption string) Fact[T] {
	return Fact[T]{Value: value, Certainty: Assumed, Reason: Reason{Message: assumption}}
}

// NotKnown returns an unknown fact.
func NotKnown[T any](reason Reason) Fact[T] {
	return Fact[T]{Reason: reason}
}

// Known reports whether the fact is observed or assumed.
func (f Fact[T]) Known() bool {
	return f.Certainty != Unknown
}

// WasRequested reports whether the fact is known, or an attempt to determine it has failed.
func (f Fact[T]) WasRequested() bool {
	return f.Known() || f.Reason.Cause != NotCollected
}

// Reason explains why a fact is unknown.
type Reason struct {
	// Subject names everything that cannot be checked, so that a report lists it once instead of
	// listing each check. It may be empty.
	Subject string `json:"subject,omitempty"`

	Cause   Cause    `json:"cause,omitempty"`
	Message string   `json:"message,omitempty"` // a lowercase clause, such as the text of an error
	Details []string `json:"details,omitempty"`
	Hint    string   `json:"hint,omitempty"` // what the user can do about it; may be empty

	// HintFlag is the flag that Hint recommends; see [fault.Error].
	HintFlag string `json:"hintFlag,omitempty"`

	// HintCommand is the command that Hint ends with; see [fault.Error].
	HintCommand []string `json:"hintCommand,omitempty"`

	// Server is the HOST:PORT of the server at fault. It is set only for the causes
	// [CorruptMetadata] and [LoginRefusedByBroker].
	Server string `json:"server,omitempty"`

	// Rejection is set if a handshake failed although it used a node's own settings.
	Rejection *kafka.Rejection `json:"rejection,omitempty"`

	// IsCertificateFailure is true if kraftctl or a server did not accept the other's certificate.
	IsCertificateFailure bool `json:"isCertificateFailure,omitempty"`

	// IsSilent is true if a server accepted the connection, but never responded.
	IsSilent bool `json:"isSilent,omitempty"`

	// HasUnusableSettings is true if kraftctl cannot use the configured security settings.
	// It is set only for the cause [Unreachable].
	HasUnusableSettings bool `json:"hasUnusableSettings,omitempty"`
}

// Cause classifies a [Reason], so that decisions do not depend on the wording of errors.
type Cause string

// The causes of unknown facts.
const (
	// NotCollected means that the fact was not requested.
	NotCollected Cause = ""

	// NotProvided means that the form in which the node was passed does not include the fact.
	// For example, a log directory has no configuration, and a backup has no replicas.
	NotProvided Cause = "not-provided"

	// Unreachable means that every controller either cannot be reached or has never had
	// a leader. A new cluster looks like this, but so does a cluster that is down.
	Unreachable Cause = "unreachable"
	// NoLeader means that a controller belongs to an existing cluster, but no controller
	// is the leader.
	NoLeader Cause = "no-leader"
	// NoAnswer means that a server accepted the connection but gave no usable answer.
	NoAnswer Cause = "no-answer"
	// ClientSettings means that kraftctl could not connect with the security settings
	// that it has. For example, authentication failed, or Kafka denies or does not support a request.
	ClientSettings Cause = "client-settings"
	// LoginRefused means that a server rejected the credentials.
	LoginRefused Cause = "login-refused"
	// LoginRefusedByBroker replaces LoginRefused in a query of the controllers if the server
	// is a broker listener.
	LoginRefusedByBroker Cause = "login-refused-by-broker"
	// ConnectionClosed means that a server closed the connection without an answer, as it
	// does if it expects another security protocol.
	ConnectionClosed Cause = "connection-closed"
	// UnknownHost means that a host name cannot be resolved on this machine.
	UnknownHost Cause = "unknown-host"
	// TimedOut means that kraftctl's own time limit ended a request.
	TimedOut Cause = "timed-out"
	// CorruptMetadata means that the active controller sent records that cannot be decoded.
	CorruptMetadata Cause = "corrupt-metadata"

	// OtherDistribution means that the metadata is not that of Apache Kafka; see
	// [distribution.Error].
	OtherDistribution Cause = "other-distribution"

	// UnreadRecords means that the metadata log has records that kraftctl cannot read; see
	// [UnreadRecordsReason].
	UnreadRecords Cause = "unread-records"

	// NotAvailable means that Kafka may have access to something that kraftctl lacks,
	// such as a secret that only Kafka's container mounts.
	NotAvailable Cause = "not-available"
	// PermissionDenied means that kraftctl is not allowed to read a file.
	PermissionDenied Cause = "permission-denied"
	// LocalError means that an operation on this machine failed, such as reading a file
	// or creating a temporary file.
	LocalError Cause = "local-error"
	// InternalError means that kraftctl itself has a bug.
	InternalError Cause = "internal-error"
)

// String returns the message, followed by the hint if there is one.
func (r Reason) String() string {
	if r.Hint == "" {
		return r.Message
	}
	return r.Message + "; " + r.Hint
}

// Skipped returns the entry for an item that could not be checked for this reason.
func (r Reason) Skipped(what string) finding.Skipped {
	return finding.Skipped{
		What:          what,
		Because:       r.String(),
		IsFailure:     r.IsFailure(),
		NeedsMoreTime: r.HintFlag == kafka.TimeoutFlag,
	}
}

// IsFailure reports whether a request or a read has failed. It is false for a request that Kafka
// denies or does not support, and for a fact that is not available from here.
func (r Reason) IsFailure() bool {
	failures := []Cause{
		NoAnswer, ConnectionClosed, TimedOut, PermissionDenied, LocalError, InternalError, UnreadRecords,
	}
	return slices.Contains(failures, r.Cause)
}

// IsFailedHandshake reports whether a server has answered, but the TLS handshake or the authentication
// has failed.
func (r Reason) IsFailedHandshake() bool {
	return r.IsCertificateFailure || r.Rejection != nil || r.Cause == LoginRefused
}

// ReasonOf returns a reason with the text, details and hint of err.
func ReasonOf(cause Cause, err error) Reason {
	reason := Reason{Cause: cause, Message: err.Error(), Rejection: kafka.RejectionOf(err)}
	reason.IsSilent = kafka.IsSilent(err)
	reason.IsCertificateFailure = kafka.IsCertificateFailure(err)
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		reason.Details = explained.Details
		reason.Hint = explained.Hint
		reason.HintFlag = explained.HintFlag
		reason.HintCommand = explained.HintCommand
	}
	return reason
}

// FileErrorReason classifies an error that occurred while reading local files.
func FileErrorReason(err error) Reason {
	if unsupported, ok := errors.AsType[*distribution.Error](err); ok {
		return Reason{
			Cause:   OtherDistribution,
			Subject: "everything that depends on the cluster metadata",
			Message: unsupported.Error(),
		}
	}
	if !errors.Is(err, fs.ErrPermission) {
		return ReasonOf(LocalError, err)
	}
	reason := ReasonOf(PermissionDenied, err)
	if reason.Hint == "" {
		reason.Hint = fsx.PermissionHint
	}
	return reason
}

// Gather calls read and returns its result as a fact. An error or a panic makes the fact
// unknown, so that one unreadable or hostile file does not prevent all other checks.
func Gather[T any](read func() (T, error)) (fact Fact[T]) {
	defer func() {
		if problem := recover(); problem != nil {
			fact = NotKnown[T](PanicReason(problem))
		}
	}()

	value, err := read()
	if err != nil {
		return NotKnown[T](FileErrorReason(err))
	}
	return Observe(value)
}

// PanicReason returns the reason for a value that was recovered from a panic.
func PanicReason(problem any) Reason {
	return Reason{
		Cause:   InternalError,
		Message: fmt.Sprintf("internal error: %v", problem),
		Hint:    "please report this as a bug in kraftctl",
	}
}
