package cli

import (
	"context"
	"io"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// This file handles interrupts: Ctrl-C, SIGTERM, and the SIGHUP of a terminal that is closed.

// interrupts returns the signals that ask the process to end. Under nohup, SIGHUP stays ignored.
func interrupts() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

// signalHandlers counts the contexts of [Interruptible] that are active or were interrupted.
// While the count is not zero, the command handles signals itself, and [closeOnSignal] must
// not end the process. The variable is global because signals apply to the whole process.
var signalHandlers atomic.Int32

// Interruptible returns a context that is canceled by an interrupt, so that work in
// progress can be rolled back. No interrupt ends the process until stop is called.
func Interruptible() (ctx context.Context, stop context.CancelFunc) {
	return WithInterrupt(context.Background())
}

// WithInterrupt is like [Interruptible], but derives the context from parent.
func WithInterrupt(parent context.Context) (ctx context.Context, stop context.CancelFunc) {
	signalHandlers.Add(1)
	ctx, stopNotifying := signal.NotifyContext(parent, interrupts()...)

	return ctx, sync.OnceFunc(func() {
		// After a signal the handler stays counted, so that closeOnSignal does not end
		// the process while the command is cleaning up.
		if ctx.Err() == nil {
			signalHandlers.Add(-1)
		}
		stopNotifying()
	})
}

// closeOnSignal closes a forwarder before an interrupt ends the process. If the command
// handles the signal itself, the forwarder stays open until the command returns. The
// caller must call stop to remove the handler.
func closeOnSignal(forwarder io.Closer) (stop func()) {
	signals := notifyInterrupts()
	stopped := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer signal.Stop(signals)
		select {
		case <-stopped:
		case sig := <-signals:
			if signalHandlers.Load() == 0 {
				_ = forwarder.Close() // never fails
				signal.Stop(signals)  // restore the default action, which ends the process
				raise(sig)
			}
		}
	})

	return func() {
		close(stopped)

		// Closing the port-forwards makes the command fail and call stop. Wait for the
		// watcher, so that the process ends with the signal and not with that failure.
		watcher.Wait()
	}
}

// runBeforeSignal calls cleanUp at the first interrupt. The signal then has the effect
// that it would have had otherwise.
func runBeforeSignal(cleanUp func()) {
	signals := notifyInterrupts()
	go func() {
		sig := <-signals
		isHandled := signalHandlers.Load() > 0

		// A terminal that is stuck can block cleanUp, and must not keep the process alive.
		finish := sync.OnceFunc(func() {
			signal.Stop(signals)

			// Unlike raise, this leaves [closeOnSignal] as much time as it needs.
			if !isHandled && signalSelf(sig) != nil {
				os.Exit(int(ExitFailure))
			}
		})
		time.AfterFunc(time.Second, finish)
		cleanUp()
		finish()
	}()
}

// notifyInterrupts returns a channel that receives the interrupts that are not ignored.
func notifyInterrupts() chan os.Signal {
	signals := make(chan os.Signal, 1)
	for _, sig := range interrupts() {
		if !signal.Ignored(sig) {
			signal.Notify(signals, sig)
		}
	}
	return signals
}

// signalSelf sends a signal to this process.
func signalSelf(sig os.Signal) error {
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		return err
	}
	return self.Signal(sig)
}

// raise ends the process with a signal, so that a calling shell sees the interrupt.
func raise(sig os.Signal) {
	if signalSelf(sig) == nil {
		time.Sleep(time.Second) // the signal is delivered asynchronously
	}

	// The signal has not ended the process. On Windows, it cannot even be sent.
	os.Exit(int(ExitFailure))
}
