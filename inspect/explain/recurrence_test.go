package explain_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

// logBuilder assembles a server log whose clock passes midnight.
type logBuilder struct {
	strings.Builder
	elapsed time.Duration
}

// repeat logs a message count times, each after an interval. A counter replaces each "#".
func (b *logBuilder) repeat(message string, count int, interval time.Duration) *logBuilder {
	start := time.Date(2026, 3, 2, 23, 59, 30, 0, time.UTC)
	for i := range count {
		b.elapsed += interval
		timestamp := start.Add(b.elapsed).Format("[2006-01-02 15:04:05,000] ")
		b.WriteString(timestamp + strings.ReplaceAll(message, "#", strings.Repeat("7", 1+i%5)) + "\n")
	}
	return b
}

func TestReadRecurrences(t *testing.T) {
	const (
		staleEpoch = "WARN Broker 3 sent a heartbeat request but received error STALE_BROKER_EPOCH."
		badLogin   = "INFO [SocketServer listenerType=BROKER, nodeId=1] Failed authentication with /10.0.0.# " +
			"(channelId=10.0.0.1:9092-10.0.0.2:#) (Authentication failed: Invalid username or password)"
		peerDown = "WARN Connection to node 2 (k2/10.0.0.2:9093) could not be established. Node may not be available."
		unknown  = "WARN The plugin has dropped # events"
		routine  = "INFO Rolled new log segment at offset #"
		probe    = "WARN Unexpected error from /10.0.0.#; closing connection\n" +
			"a.InvalidReceiveException: Invalid receive (size = 1195725856 larger than 104857600)"
		tooLarge = "WARN Unexpected error from /10.0.0.#; closing connection\n" +
			"a.InvalidReceiveException: Invalid receive (size = 2000131 larger than 1048576)"
		rebalance   = "INFO Preparing to rebalance group app in state PreparingRebalance with old generation #"
		pollTimeout = "INFO Member m# has left group; client reason: consumer poll timeout has expired."
		rollback    = "INFO Completed rollback of ongoing transaction for transactionalId tx# due to timeout"
	)
	newLog := func() *logBuilder { return new(logBuilder) }

	tests := []struct {
		name      string
		log       *logBuilder
		idle      time.Duration
		wantCount int    // 0 if nothing must be reported
		wantCause string // a part of the explanation
	}{
		{
			name:      "a known warning",
			log:       newLog().repeat(staleEpoch, 65, 2*time.Second),
			wantCount: 65,
			wantCause: "different registration",
		},
		{
			name:      "failed authentications from several addresses",
			log:       newLog().repeat(badLogin, 42, time.Second),
			wantCount: 42,
			wantCause: "password",
		},
		{name: "an unknown warning", log: newLog().repeat(unknown, 20, 5*time.Second), wantCount: 20},
		{name: "a brief unknown warning", log: newLog().repeat(unknown, 20, time.Second)},
		{
			name:      "a client that retries in a loop",
			log:       newLog().repeat(badLogin, 1000, 100*time.Microsecond),
			wantCount: 1000,
			wantCause: "password",
		},
		{name: "a flood while another node restarts", log: newLog().repeat(peerDown, 1000, time.Millisecond)},
		{name: "one burst", log: newLog().repeat(staleEpoch, 500, time.Millisecond)},
		{name: "a nightly job", log: newLog().repeat(badLogin, 12, 24*time.Hour+5*time.Second)},
		{
			name: "the log continues days later at the same time of day",
			log:  newLog().repeat(staleEpoch, 65, time.Second).repeat(routine, 1, 72*time.Hour),
		},
		{name: "routine messages", log: newLog().repeat(routine, 100, time.Second)},
		{name: "HTTP health checks", log: newLog().repeat(probe, 100, 10*time.Second)},
		{name: "another node restarts", log: newLog().repeat(peerDown, 120, time.Second)},
		{
			name: "another node restarts twice",
			log: newLog().
				repeat(peerDown, 60, time.Second).
				repeat(routine, 1, 10*time.Minute).
				repeat(peerDown, 60, time.Second),
		},
		{
			name:      "another node stays unreachable",
			log:       newLog().repeat(peerDown, 400, time.Second),
			wantCount: 400,
			wantCause: "Nothing is accepting connections",
		},
		{
			name: "the log continues without the message",
			log:  newLog().repeat(staleEpoch, 65, time.Second).repeat(routine, 1, time.Minute),
		},
		{name: "the log is no longer written", log: newLog().repeat(staleEpoch, 65, time.Second), idle: time.Minute},
		{
			name: "before the node had started",
			log:  newLog().repeat(staleEpoch, 65, time.Second).repeat("INFO Kafka Server started", 1, 0),
		},
		{
			name: "the node was stopped",
			log: newLog().
				repeat(staleEpoch, 65, time.Second).
				repeat("INFO Terminating process due to signal SIGTERM", 1, 0),
		},
		{
			name:      "requests that are too large",
			log:       newLog().repeat(tooLarge, 30, time.Second),
			wantCount: 30,
			wantCause: "socket.request.max.bytes",
		},
		{
			name:      "transactions that time out",
			log:       newLog().repeat(rollback, 6, 10*time.Second),
			wantCount: 6,
			wantCause: "transaction.timeout.ms",
		},
		{
			name:      "a group that keeps rebalancing",
			log:       newLog().repeat(rebalance, 20, 5*time.Second),
			wantCount: 20,
			wantCause: "keep restarting",
		},
		{
			name:      "rebalances with a logged reason",
			log:       newLog().repeat(rebalance, 20, 5*time.Second).repeat(pollTimeout, 6, 4*time.Second),
			wantCount: 6,
			wantCause: "max.poll.interval.ms",
		},
		{name: "a slow deployment of consumers", log: newLog().repeat(rebalance, 30, 25*time.Second)},
		{
			name: "several groups rebalance",
			log:  newLog().repeat(strings.Replace(rebalance, "app", "app-#", 1), 20, 5*time.Second),
		},
		{name: "an ignored client", log: newLog().repeat(staleEpoch+" clientId=kraftctl", 65, time.Second)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			found := explain.ReadRecurrences(explain.Parse(test.log.String()), test.idle, "kraftctl")
			if test.wantCount == 0 {
				if len(found) > 0 {
					t.Fatalf("ReadRecurrences() = %+v, want nothing", found)
				}
				return
			}

			if len(found) != 1 || found[0].Count != test.wantCount {
				t.Fatalf("ReadRecurrences() = %+v, want one message with the count %d", found, test.wantCount)
			}
			if test.wantCause != "" && !strings.Contains(found[0].Known.Cause, test.wantCause) {
				t.Errorf("Cause = %q, want it to contain %q", found[0].Known.Cause, test.wantCause)
			}
		})
	}
}

func TestEntriesOutOfOrderDoNotLengthenPeriod(t *testing.T) {
	log := new(logBuilder)
	for range 31 {
		log.repeat("WARN Broker 3 sent a heartbeat request but received error STALE_BROKER_EPOCH.", 1, 3*time.Second)
		log.repeat("INFO Rolled new log segment", 1, -time.Second)
	}

	found := explain.ReadRecurrences(explain.Parse(log.String()), 0)
	if len(found) != 1 || (found[0].Period-time.Minute).Abs() > time.Second {
		t.Errorf("ReadRecurrences() = %+v, want one message with a period of one minute", found)
	}
}

func TestWarningExplainsExit(t *testing.T) {
	log := new(logBuilder).
		repeat("WARN Error connecting to node c1:9093\njava.net.UnknownHostException: c1", 40, time.Second).
		repeat("ERROR Shutting down because we were unable to register with the controller quorum.", 1, time.Second)

	blames := explain.Blames(explain.Parse(log.String()))
	if len(blames) != 1 {
		t.Fatalf("Blames() = %+v, want one blame", blames)
	}
	got := blames[0]
	quotesBoth := strings.Contains(got.Quote, "UnknownHostException") && strings.Contains(got.Exit, "to register")
	if !got.Fatal || !quotesBoth {
		t.Errorf("Blames() = %+v, want a fatal blame that quotes both the unknown host and the exit", got)
	}
}

func TestStrayReplicaIsReportedAfterStart(t *testing.T) {
	log := new(logBuilder).
		repeat("WARN Log in /d/a-0 marked stray and renamed to /d/a-0.1f-stray", 1, 0).
		repeat("INFO Kafka Server started", 1, time.Second).
		repeat("INFO Rolled new log segment", 1, time.Hour)
	const wantFatal = false
	checkBlame(t, log.String(), "marked stray", wantFatal)
}
