package source

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/access/source/transport"
)

// A jumpHost limits the failed logins of the hosts that ssh reaches through one ProxyJump or ProxyCommand.
// Since OpenSSH 9.8, sshd blocks a client after four failures in a row (PerSourcePenalties).
//
// A nil *jumpHost stands for a direct connection, and limits nothing.
type jumpHost struct {
	firstLogin  sync.Once
	needsPrompt atomic.Bool // a login without prompts has failed
	hasDenied   bool        // a login has failed although the user could answer prompts
}

// loginWithoutPrompt calls login, unless such a login has already failed. The other callers wait until
// the first login has finished, or has taken longer than connectTimeout and must therefore have passed
// the jump host.
func (j *jumpHost) loginWithoutPrompt(connectTimeout time.Duration, canPrompt bool, login func() error) {
	if j == nil {
		_ = login()
		return
	}

	var finished chan struct{} // nil except for the first caller
	j.firstLogin.Do(func() {
		finished = make(chan struct{})
		go func() {
			defer close(finished)

			// With ControlPersist, ssh discards the jump host's messages, so a denial looks like a drop.
			err := login()
			if wasDeniedByJumpHost(err) || canPrompt && wasDropped(err) {
				j.needsPrompt.Store(true)
			}
		}()

		select {
		case <-finished:
		case <-time.After(connectTimeout):
		}
	})

	switch {
	case finished != nil:
		<-finished
	case j.needsPrompt.Load():
	case wasDeniedByJumpHost(login()):
		j.needsPrompt.Store(true)
	}
}

// loginWithPrompt calls login, unless the jump host has denied such a login before. It must not be
// called concurrently.
func (j *jumpHost) loginWithPrompt(login func() error) {
	switch {
	case j == nil:
		_ = login()
	case !j.hasDenied:
		j.hasDenied = wasDeniedByJumpHost(login())
	}
}

// isClosed reports whether logins without prompts have ended.
func (j *jumpHost) isClosed() bool {
	return j != nil && j.needsPrompt.Load()
}

func wasDeniedByJumpHost(err error) bool {
	failure, ok := errors.AsType[*transport.Error](err)
	return ok && failure.WasDeniedByJumpHost
}

func wasDropped(err error) bool {
	failure, ok := errors.AsType[*transport.Error](err)
	return ok && failure.WasDropped
}

func wasDenied(err error) bool {
	failure, ok := errors.AsType[*transport.Error](err)
	return ok && failure.Problem == transport.LoginDenied
}
