package command_test

import (
	"io"
	"net"
	"regexp"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// onWrite is a writer that discards its input and calls a function.
type onWrite func()

func (f onWrite) Write(data []byte) (int, error) {
	f()
	return len(data), nil
}

// TestStatusFollowsRecovery reconnects a broker as soon as status has reported that it is cut off.
func TestStatusFollowsRecovery(t *testing.T) {
	tests := []struct {
		flag string
		want string // matches standard output
	}{
		{flag: "--watch=false", want: `\ACluster (.*\n)+12 +broker +up +0\n\nThe cluster is healthy\.\n\z`},
		{flag: "--watch", want: `12 is cut off.*\n.*\n\S+Z node 12 is up \(was cut.*\n\S+Z the cluster is healthy\n\z`},
	}
	for _, tt := range tests {
		t.Run(tt.flag, func(t *testing.T) {
			quorum, address := serveHealthyLog(t)
			simulate.Do(func() { quorum.Observers = []int32{11} })
			startBroker := onWrite(func() { simulate.Do(func() { quorum.Observers = []int32{11, 12} }) })

			app, stdout, stderr := newCapturingApp()
			app.Out = io.MultiWriter(stdout, startBroker)
			app.Err = io.MultiWriter(stderr, startBroker)
			broker, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer broker.Close()
			go serveRecordedBroker(broker, quorum.ClusterID)

			code := command.Main([]string{
				"kraftctl", "status", address, "--wait", "1m", tt.flag,
				"--resolve=127.0.0.1:19211=" + broker.Addr().String(),
				"--resolve=127.0.0.1:19212=" + broker.Addr().String(),
			}, app)
			if code != 0 || !regexp.MustCompile(tt.want).MatchString(stdout.String()) {
				t.Errorf("got exit code %d and:\n%s%s\nwant 0 and a match of %s", code, stdout, stderr, tt.want)
			}
		})
	}
}

// serveHealthyLog serves the example log up to an offset at which the brokers 11 and 12 are
// unfenced and all replicas are in sync.
func serveHealthyLog(t *testing.T) (quorum *simulate.Quorum, address string) {
	t.Helper()
	src, err := inputfs.Open(repoPath("testdata/examples/incident/controller1.tar.gz"), inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()

	dirs, err := metalog.Find(src.FS, src.Dir, src.DisplayPath)
	if err != nil {
		t.Fatal(err)
	}
	quorum, err = simulate.NewQuorum(src.FS, dirs[0].Log.Dir)
	if err != nil {
		t.Fatal(err)
	}
	quorum.Leader = 1
	quorum.HighWatermark = 91

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go quorum.ServeController(quorum.Leader, listener)
	return quorum, listener.Addr().String()
}
