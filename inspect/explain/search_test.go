package explain_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

func TestSearch(t *testing.T) {
	tests := []struct {
		query string
		want  string // a template among the results, or "" if there must be none
	}{
		{query: "InconsistentClusterIdException", want: "INCONSISTENT_CLUSTER_ID"},
		{query: "inconsistentclusteridexception", want: "INCONSISTENT_CLUSTER_ID"},
		{query: "org.apache.kafka.common.errors.NotControllerException:", want: "NOT_CONTROLLER"},
		{query: "OutOfMemoryError", want: "OutOfMemoryError: Java heap space"},
		{query: "java.lang.OutOfMemoryError", want: "OutOfMemoryError: Java heap space"},
		{query: "java.net.BindException", want: "Socket server failed to bind to …: Address already in use"},
		{
			query: "InconsistentNodeIdException",
			want:  "Configured node.id … doesn't match stored node.id … in meta.properties",
		},
		{query: "InvalidReceiveException", want: "Invalid receive (size = … larger than …)"},
		{query: "SSLHandshakeException", want: "SSL handshake failed"},
		{query: "SslAuthenticationException", want: "SSL handshake failed"},
		{query: "TimeoutException", want: "Timed out waiting for a node assignment"},
		{query: "TimeoutException", want: "Topic … not present in metadata after … ms"},
		{query: "TopicExistsException", want: "Topic '…' already exists"},
		{query: "OFFSET_OUT_OF_RANGE", want: "OFFSET_OUT_OF_RANGE"},
		{query: "open files", want: "Too many open files"},
		{query: "Nonroutable", want: "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0"},
		{query: "TLS plaintext listener", want: "Invalid receive (size = 369295… larger than …)"},

		{query: "PurpleTeapotException"},
		{query: "purple broker"},
		{query: "a"},
		{query: "..."},
		{query: "the node is not the leader"},
	}
	for _, test := range tests {
		got := templatesOf(explain.Search(test.query))
		if test.want == "" && len(got) > 0 {
			t.Errorf("Search(%q) = %q, want nothing", test.query, got)
		}
		if test.want != "" && !slices.Contains(got, test.want) {
			t.Errorf("Search(%q) = %q, want a list with %q", test.query, got, test.want)
		}
	}
}

// TestSearchFindsEachProtocolException looks up the exception of each error code of Kafka.
func TestSearchFindsEachProtocolException(t *testing.T) {
	table, err := os.ReadFile("testdata/exceptions.txt")
	if err != nil {
		t.Fatal(err)
	}
	isDescribed := map[string]bool{}
	for number := range int16(255) {
		if protocolError := kerr.TypedErrorForCode(number); protocolError != nil {
			isDescribed[protocolError.Message] = true
		}
	}

	for line := range strings.Lines(string(table)) {
		exception, code, _ := strings.Cut(strings.TrimSpace(line), " ")
		hasOwnMessage := exception == "RecordTooLargeException" || exception == "TopicExistsException"
		if hasOwnMessage || !isDescribed[code] {
			continue
		}
		if got := templatesOf(explain.Search(exception)); !slices.Contains(got, code) {
			t.Errorf("Search(%q) = %q, want a list with %s", exception, got, code)
		}
	}
}
