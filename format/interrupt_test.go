package format_test

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// interruptingFS interrupts a run as soon as one directory is formatted.
type interruptingFS struct {
	fsx.OS
	interrupt func()
}

func (f interruptingFS) RenameNew(from, to string) error {
	if filepath.Base(to) == metaprops.Name {
		defer f.interrupt()
	}
	return f.OS.RenameNew(from, to)
}

func TestHintAfterInterruptionWorks(t *testing.T) {
	for name, isBetweenDirectories := range map[string]bool{"before the first": false, "between two": true} {
		t.Run(name, func(t *testing.T) {
			first := filepath.Join(t.TempDir(), "a")
			second := filepath.Join(t.TempDir(), "b")
			req := newRequest(t, release.V4_3, dynamicConfig, first, second)
			req.Standalone = true

			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if !isBetweenDirectories {
				cancel()
			}
			err := mustPlan(t, req).Apply(ctx, interruptingFS{interrupt: cancel})
			failure, ok := errors.AsType[*fault.Error](err)
			if !ok || failure.Code != fault.Failure {
				t.Fatalf("Apply() = %v, want a failure with a hint", err)
			}

			req.IgnoreFormatted = strings.Contains(failure.Hint, "--ignore-formatted")
			if req.IgnoreFormatted != isBetweenDirectories {
				t.Errorf("hint = %q, want --ignore-formatted only if a directory is complete", failure.Hint)
			}
			mustApply(t, mustPlan(t, req))
			for _, dir := range metaprops.Load(fsx.OS{}, []string{first, second}) {
				if dir.State != metaprops.Formatted {
					t.Errorf("%s is not formatted after following the hint %q", dir.Path, failure.Hint)
				}
			}
		})
	}
}
