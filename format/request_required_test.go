package format_test

import (
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// exampleRequest returns the request of the package example, for a new directory.
func exampleRequest(t *testing.T) format.Request {
	t.Helper()
	text := serverProperties + "log.dirs=" + filepath.ToSlash(t.TempDir())
	return format.Request{
		Release:    release.V4_3,
		Node:       config.Check([]byte(text), config.Options{Release: release.V4_3}).Node,
		ClusterID:  "XcZZOzUqS4yHOjhMQB6JLQ",
		Standalone: true,
		Now:        time.Now(),
		Rand:       rand.Reader,
	}
}

func TestNewPlanRejectsIncompleteRequests(t *testing.T) {
	omitters := map[string]func(*format.Request){
		"no Node":             func(r *format.Request) { r.Node = nil },
		"no Rand":             func(r *format.Request) { r.Rand = nil },
		"no valid node.id":    func(r *format.Request) { r.Node.NodeID = -1 },
		"cluster-id is empty": func(r *format.Request) { r.ClusterID = "" },
	}
	for want, omit := range omitters {
		request := exampleRequest(t)
		omit(&request)

		if _, err := format.NewPlan(request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("NewPlan error = %v, want one that contains %q", err, want)
		}
	}
}

func TestNewPlanReportsFormattedDirectory(t *testing.T) {
	request := exampleRequest(t)
	plan, err := format.NewPlan(request)
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.Apply(context.Background(), request.Node.Disk); err != nil {
		t.Fatal(err)
	}

	if plan, err := format.NewPlan(request); plan != nil || !errors.Is(err, format.ErrAlreadyFormatted) {
		t.Errorf("second NewPlan = %v, %v; want nil and ErrAlreadyFormatted", plan, err)
	}
}
