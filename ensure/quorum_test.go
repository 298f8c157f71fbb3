package ensure_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// dynamicController is the configuration of a controller, up to the value of log.dirs.
const dynamicController = `process.roles=controller
node.id=1
listeners=CONTROLLER://127.0.0.1:0
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:9093
log.dirs=`

// newVoter returns the request with which a real controller has bootstrapped its quorum. The
// node has a copy of that controller's log directory, followed by addedDirs.
func newVoter(t *testing.T, addedDirs ...string) (ensure.Request, *fakeProcess) {
	t.Helper()
	root := t.TempDir()
	if err := os.CopyFS(root, corpus.Load(t, "../testdata/corpus", "dynamic-standalone")); err != nil {
		t.Fatal(err)
	}
	dirs := append([]string{root + "/dynamic-standalone/4.3.1/controller1"}, addedDirs...)

	request, process := newRequest(t, release.V4_3, dynamicController+filepath.ToSlash(strings.Join(dirs, ",")))
	request.Format.ClusterID, _ = format.ReadClusterID(request.Node.Settings())
	request.Format.Standalone = true
	return request, process
}

func TestRunIgnoresStandaloneForAddedDisk(t *testing.T) {
	added := filepath.ToSlash(t.TempDir())
	request, _ := newVoter(t, added)

	plan := mustRun(t, request).Plan
	if plan == nil || len(plan.Directories) != 1 || plan.Directories[0].Dir != added {
		t.Fatalf("Plan = %+v, want one that formats only %s", plan, added)
	}
	if len(plan.Voters) > 0 {
		t.Errorf("the plan has the initial voters %+v, want none for a member of a quorum", plan.Voters)
	}
}

func TestRunAdvisesToAddOnlyNewObservers(t *testing.T) {
	checkAdvice := func(t *testing.T, request ensure.Request, process *fakeProcess, want bool) {
		t.Helper()
		mustRun(t, request)
		if got := strings.Contains(strings.Join(process.notes, "\n"), "until it is added as a voter"); got != want {
			t.Errorf("the notes %q advise adding a voter: %t, want %t", process.notes, got, want)
		}
	}

	for autoJoin, want := range map[string]bool{"false": true, "true": false} {
		t.Run("new controller with auto-join "+autoJoin, func(t *testing.T) {
			request, process := newRequest(t, release.V4_3,
				dynamicController+filepath.ToSlash(t.TempDir())+"\ncontroller.quorum.auto.join.enable="+autoJoin)
			request.Format.NoInitialControllers = true
			checkAdvice(t, request, process, want)
		})
	}

	t.Run("voter without meta.properties", func(t *testing.T) {
		request, process := newVoter(t)
		if err := os.Remove(metaprops.FileIn(request.Node.Settings().MetadataLogDir)); err != nil {
			t.Fatal(err)
		}

		// No leader is running that could confirm the log.
		waiting, err := ensure.Run(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		request.Allow = ensure.OverrideTokens(waiting.Decision)
		checkAdvice(t, request, process, false)
	})
}
