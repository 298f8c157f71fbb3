package operate

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// unattendedConsole is a terminal on which the user never answers.
type unattendedConsole struct{ source.Console }

func (unattendedConsole) IsInteractive() bool { return true }

func (unattendedConsole) Confirm(interrupted <-chan struct{}, _ string) bool {
	<-interrupted
	return false
}

func TestConfirmEndsWhenInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, interrupt)

		err := confirm(ctx, unattendedConsole{}, "This cannot be undone.")
		if err == nil || fault.KindOf(err) == fault.Usage {
			t.Errorf("confirm() = %v, want a failure that is not a usage error", err)
		}
	})
}
