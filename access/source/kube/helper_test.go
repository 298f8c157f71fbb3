package kube

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestReadingDoesNotWaitForLostVolumes(t *testing.T) {
	const unschedulable = `{"metadata": {"name": "kafka-0", "namespace": "prod"},
		"spec": {"containers": [{"name": "kafka"}]},
		"status": {"conditions": [{"type": "PodScheduled", "status": "False"}]}}`
	var p pod
	if err := json.Unmarshal([]byte(unschedulable), &p); err != nil {
		t.Fatal(err)
	}
	member, err := newMember(&p)
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		isLost   bool
		access   accessMode
		wantWait bool
	}{
		{isLost: false, access: readAccess, wantWait: true},
		{isLost: true, access: readAccess, wantWait: false},
		{isLost: true, access: writeAccess, wantWait: true},
	} {
		member.IsDeclaredLost = test.isLost
		h := member.newHelper("helper", "kraftctl", test.access, time.Minute)
		if err := explainHelperFailure(&p, h, 0, time.Minute); (err == nil) != test.wantWait {
			t.Errorf("%+v: got error %v", test, err)
		}
	}
}

func TestReadingGivesUpOnLostVolumesThatFailToAttach(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the substitute for kubectl is a shell script")
	}
	const script = `#!/bin/sh
case "$*" in
*events*) echo '{"reason": "'"$REASON"'", "message": "the disk is gone"}' ;;
*) echo '{}' ;;
esac
`
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, kubectl), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin)

	var now time.Time
	session := &Session{Client: &Client{}, StartTimeout: 2 * releaseTimeout, Now: func() time.Time {
		now = now.Add(releaseTimeout)
		return now
	}}
	for _, test := range []struct {
		isLost       bool
		reason, want string
	}{
		{isLost: true, reason: "FailedAttachVolume", want: "the disk is gone"},
		{isLost: true, reason: "DNSConfigForming", want: "did not start within"},
		{isLost: false, reason: "FailedAttachVolume", want: "did not start within"},
	} {
		t.Setenv("REASON", test.reason)
		err := session.awaitHelper(t.Context(), Address{Name: "helper"}, &helper{readsLostVolumes: test.isLost})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got error %v", test, err)
		}
	}
}

func TestStoppingOmitsLostPodsOnLostMachines(t *testing.T) {
	const (
		unreported = `{type: Ready, status: "False"}, {type: ContainersReady, status: "True"}`
		stopping   = `{type: Ready, status: "False"}, {type: ContainersReady, status: "False"}`
		evicted    = `{type: DisruptionTarget, status: "True", reason: DeletionByTaintManager}`
	)
	for _, test := range []struct {
		conditions       string
		isLost, wantWait bool
	}{
		{conditions: unreported, isLost: true},
		{conditions: evicted, isLost: true},
		{conditions: stopping, isLost: true, wantWait: true},
		{conditions: evicted, wantWait: true},
	} {
		p := decodeYAML[pod](t, `{metadata: {name: kafka-0, deletionTimestamp: "2026-01-01T00:00:00Z"}, `+
			`status: {conditions: [`+test.conditions+`]}}`)
		workload := &Workload{Members: []*Member{{pod: p, IsDeclaredLost: test.isLost}}}
		if names, _ := workload.Stopping(); (len(names) > 0) != test.wantWait {
			t.Errorf("%+v: Stopping() = %q", test, names)
		}
	}
}
