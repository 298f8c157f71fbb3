//go:build unix

package kube

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestForwarderReplacesUnusedProcesses opens more port-forwards than may run at once.
func TestForwarderReplacesUnusedProcesses(t *testing.T) {
	dir := t.TempDir()
	const script = "#!/bin/sh\necho 'Forwarding from 127.0.0.1:1 -> 9092'\nexec sleep 600\n"
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))

	f := new(Client).NewForwarder()
	defer f.Close()
	target := func(i int) podPort { return podPort{namespace: "prod", pod: fmt.Sprint("kafka-", i), port: 9092} }

	var opened []*forward
	for i := range maxForwards {
		current, err := f.open(t.Context(), target(i))
		if err != nil {
			t.Fatal(err)
		}
		opened = append(opened, current)
	}

	// While all are in use, another one must wait.
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if _, err := f.open(ctx, target(maxForwards)); err == nil {
		t.Fatalf("opened port-forward number %d, want a timeout", maxForwards+1)
	}

	const unused = 7
	go f.release(opened[unused])
	if _, err := f.open(t.Context(), target(maxForwards)); err != nil {
		t.Fatal(err)
	}
	<-opened[unused].ended
	for i, current := range opened {
		if i != unused && current.isBroken() {
			t.Errorf("port-forward %d was stopped, although it is in use", i)
		}
	}
}
