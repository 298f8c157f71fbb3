package kafka

import (
	"errors"
	"fmt"
)

// This file defines the errors of a connection. Cluster.explain turns them into messages for
// the user.

// stage is the step of opening a connection at which an error occurred.
type stage int

const (
	stageOpen     stage = iota // none; the connection was already open
	stageDial                  // the TCP handshake
	stageTLS                   // the TLS handshake
	stageVersions              // the ApiVersions request
	stageSASL                  // SASL authentication
)

// stageError is a failure to open a connection.
type stageError struct {
	stage stage
	error
}

func (e *stageError) Unwrap() error { return e.error }

// notKafkaError reports a response that does not follow the Kafka protocol.
type notKafkaError struct {
	head [8]byte // the first bytes of the response
}

func (e *notKafkaError) Error() string { return fmt.Sprintf("the response begins with %q", e.head[:]) }

// partialResponseError reports a response that ended early.
type partialResponseError struct {
	have, want int // the received and the announced size, in bytes
	error          // why the read stopped
}

func (e *partialResponseError) Unwrap() error { return e.error }

// describedError replaces the message of an error, but keeps it available to [errors.Is].
type describedError struct {
	message string
	cause   error
}

func (e *describedError) Error() string { return e.message }
func (e *describedError) Unwrap() error { return e.cause }

// errLate marks an error for [IsLate]. Its text follows the name of the server.
var errLate = errors.New("could not be queried within the total time limit")

// errDenied marks an error for [IsDeclined]. Its text follows the name of the server.
var errDenied = errors.New("denied")

// errSilent marks an error for [IsSilent]. Its text follows the name of the server.
var errSilent = errors.New("accepted the connection but did not respond")

// refusedLoginError reports that a server rejected the SASL mechanism or the credentials.
type refusedLoginError struct {
	message  string
	server   string
	isBroker bool // known without a login, because ApiVersions precedes authentication

	isFromNode bool // the credentials are those in a node's configuration
}

func (e *refusedLoginError) Error() string { return e.message }
