//go:build linux

package evidence

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// A peerMessage is logged by controller 3 about its connection to controller 2.
type peerMessage struct {
	text string
	// namesCause is false if the message can also mean that controller 2 is down or lost.
	namesCause bool
}

var peerMessages = map[string]peerMessage{
	"wrong password": {
		text: "ERROR [RaftManager id=3] Connection to node 2 (kafka2/192.0.2.2:9093) failed authentication due to: " +
			"Authentication failed: Invalid username or password",
		namesCause: true,
	},
	"failed handshake": {
		text: "ERROR [RaftManager id=3] Connection to node 2 (kafka2/192.0.2.2:9093) failed authentication due to: " +
			"SSL handshake failed",
		namesCause: true,
	},
	"other protocol": {
		text: "WARN [RaftManager id=3] Connection to node 2 (kafka2/192.0.2.2:9093) terminated during " +
			"authentication. This may happen due to any of the following reasons:",
		namesCause: true,
	},
	"unknown host": {
		text: "WARN [RaftManager id=3] Error connecting to node kafka2:9093 (id: 2 rack: null)\n" +
			"java.net.UnknownHostException: kafka2: Name or service not known",
	},
	"refused connection": {
		text: "WARN [RaftManager id=3] Connection to node 2 (kafka2/192.0.2.2:9093) could not be established. " +
			"Node may not be available.",
	},
}

// serverLogs returns logs by name: those of real failures, and each of peerMessages during a start and
// after the loss of the leader.
func serverLogs(t *testing.T) map[string]string {
	const (
		now        = "[2026-06-01 12:00:00,000] "
		starting   = now + "INFO [ControllerServer id=3] Waiting for the controller metadata publishers\n"
		leaderless = now + "INFO [KafkaRaftServer nodeId=3] Kafka Server started\n" +
			now + "INFO [RaftManager id=3] Completed transition to ProspectiveState\n"
	)
	logs := map[string]string{}
	for name, message := range peerMessages {
		logs[name] = starting + now + message.text + "\n"
		logs[name+" after the start"] = leaderless + now + message.text + "\n"
	}

	paths, err := filepath.Glob("../../../../inspect/explain/testdata/logs/*.log")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no logs (error: %v)", err)
	}
	for i, path := range paths {
		const interval = 5
		if !sampling.Includes(i, interval) {
			continue
		}
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		logs[filepath.Base(path)] = string(data)
	}
	return logs
}

// TestConfigurationHidesNoLoggedError runs doctor on a server log alone, and then together with the
// configuration of a node in each of several states. Every error must remain in the report.
func TestConfigurationHidesNoLoggedError(t *testing.T) {
	addSetting := func(line string) fault {
		return fault{damage: func(w *world) {
			path := live.ConfigFile(w.root, 3)
			data, err := os.ReadFile(path)
			w.check(err)
			w.check(os.WriteFile(path, append(data, "\n"+line+"\n"...), 0o600))
		}}
	}
	situations := []struct {
		name     string
		view     view
		fault    fault
		keepsFix bool // the state of the cluster explains no message that names a cause
	}{
		{name: "ready"},
		{name: "stopped", view: view{stopped: 3}, keepsFix: true},
		{name: "stopped peer", view: view{stopped: 2}},
		{name: "no leader", view: view{stopped: 1, refusing: []int32{2}}, keepsFix: true},
		{name: "hung", fault: fault{inject: func(c *live.Cluster) { c.Hung = []int32{3} }}},
		{name: "stopped cluster", view: view{isDown: true}},
		{name: "rejected configuration", view: view{stopped: 3}, fault: addSetting("num.io.threads=0")},
		{name: "invalid node ID", view: view{stopped: 3}, fault: addSetting("node.id=one")},
	}

	logs := serverLogs(t)
	alone := map[string][]doctorFinding{}
	noCluster := newWorld(t, view{}, fault{})
	for name, log := range logs {
		alone[name] = noCluster.runDoctor(log, "")
		if _, isPeerMessage := peerMessages[name]; isPeerMessage && len(alone[name]) == 0 {
			t.Fatalf("%s: the log alone has no findings", name)
		}
	}

	for _, situation := range situations {
		t.Run(situation.name, func(t *testing.T) {
			t.Parallel()
			situation.view.command = "doctor $config3"
			w := newWorld(t, situation.view, situation.fault)
			w.check(os.Chtimes(w.expand("config3"), startTime, startTime.Add(-time.Hour)))

			for name, log := range logs {
				withConfig := w.runDoctor(log, "$config3")
				for _, want := range alone[name] {
					index := slices.IndexFunc(withConfig, want.isQuotedBy)
					if index < 0 {
						t.Errorf("%s: got %+v, want a quote of %q", name, withConfig, want.Evidence[0])
						continue
					}
					got := withConfig[index]
					if situation.keepsFix && peerMessages[name].namesCause && !got.hasAdviceOf(want) {
						t.Errorf("%s: the finding is %+v, want the severity and the fix of %+v", name, got, want)
					}
				}
			}
		})
	}
}

// TestRefusedClientsNeedHealthyVerdict checks that refused logins and requests are informational only if
// the cluster is proved healthy, and that they do not excuse the failed logins of the node itself.
func TestRefusedClientsNeedHealthyVerdict(t *testing.T) {
	const (
		refusedLogin = "INFO [SocketServer listenerType=CONTROLLER, nodeId=3] Failed authentication with /192.0.2.9 " +
			"(Authentication failed: Invalid username or password)"
		deniedRequest = "INFO Principal = User:reader is Denied operation = CLUSTER_ACTION from host = 192.0.2.9"
	)
	ownLogin := peerMessages["wrong password"].text

	tests := []struct {
		name     string
		view     view
		messages []string
		want     []string // the severities of the findings that quote messages
	}{
		{name: "healthy", messages: []string{refusedLogin, deniedRequest}, want: []string{"info", "info"}},
		{name: "own login", messages: []string{ownLogin, refusedLogin}, want: []string{"warning", "info"}},
		{name: "degraded", view: view{stopped: 2}, messages: []string{deniedRequest}, want: []string{"warning"}},
		{
			name: "unknown", view: view{refusing: []int32{5}},
			messages: []string{refusedLogin}, want: []string{"warning"},
		},
	}
	for _, test := range tests {
		var log strings.Builder
		for age := 30 * time.Second; age >= 0; age -= time.Second {
			for _, message := range test.messages {
				log.WriteString(startTime.Add(-age).Format("[2006-01-02 15:04:05,000] ") + message + "\n")
			}
		}

		test.view.command = "doctor $config3"
		findings := newWorld(t, test.view, fault{}).runDoctor(log.String(), "$config3")
		for i, message := range test.messages {
			isWanted := func(f doctorFinding) bool {
				return f.Severity == test.want[i] && strings.Contains(strings.Join(f.Evidence, "\n"), message)
			}
			if !slices.ContainsFunc(findings, isWanted) {
				t.Errorf("%s: got %+v, want %q with the severity %s", test.name, findings, message, test.want[i])
			}
		}
	}
}

// A doctorFinding is a finding in the JSON output of doctor.
type doctorFinding struct {
	Severity, Message, Fix string
	Evidence               []string
	Related                []struct{ Message string }
}

// isQuotedBy reports whether other, or a finding under it, has the logged message of f.
func (f doctorFinding) isQuotedBy(other doctorFinding) bool {
	quote := f.Evidence[0]
	for _, related := range other.Related {
		if strings.Contains(related.Message, quote) {
			return true
		}
	}
	return slices.Contains(other.Evidence, quote)
}

func (f doctorFinding) hasAdviceOf(other doctorFinding) bool {
	return f.Severity == other.Severity && strings.Contains(f.Fix, other.Fix)
}

// runDoctor returns the findings for a server log with the given text, and further arguments.
func (w *world) runDoctor(log, arguments string) []doctorFinding {
	w.check(os.WriteFile(w.expand("log"), []byte(log), 0o600))
	w.check(os.Chtimes(w.expand("log"), startTime, startTime))
	w.view.command = "doctor --output json $log " + arguments
	got := w.run(failure{})

	// An error message can follow the report.
	var report struct{ Findings []doctorFinding }
	if err := json.NewDecoder(strings.NewReader(got.output)).Decode(&report); err != nil {
		w.t.Fatalf("%s printed no report (%v):\n%s", w.view.command, err, got.output)
	}
	return report.Findings
}
