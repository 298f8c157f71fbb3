package source

import (
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// stepRecorder is a [Console] that records when steps begin and end.
type stepRecorder struct {
	noConsole
	events []string
}

func (r *stepRecorder) BeginStep(description string) (end func()) {
	r.events = append(r.events, description)
	return func() { r.events = append(r.events, "end") }
}

func TestRequestIsShownAsStep(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0") // never answers
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	server := listener.Addr().String()

	var console stepRecorder
	noVariables := func(string) (string, bool) { return "", false }
	opener, end := NewOpener(Env{LookupEnv: noVariables, Now: time.Now, Console: &console})
	defer end()
	opener.Timeouts.Connect = time.Millisecond
	cluster, err := opener.Kafka.Connect(kafka.Options{Servers: []string{server}})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()

	if _, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), cluster.At(server)); err == nil {
		t.Fatal("the request succeeded, want a timeout")
	}
	if want := []string{"Querying " + server, "end"}; !slices.Equal(console.events, want) {
		t.Errorf("got the steps %q, want %q", console.events, want)
	}
}
