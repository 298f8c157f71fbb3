package explain_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

func TestEveryMessageHasAShortHeadline(t *testing.T) {
	const maxLength = 100 - len("node 1001: ")
	for _, message := range explain.Messages() {
		headline, _ := message.Summarize("")
		if headline == "" || len(headline) > maxLength || strings.Contains(headline, "{file}") {
			t.Errorf("headline of %q = %q, want 1 to %d bytes; add or shorten \"headline\" in messages.txt",
				message.Text, headline, maxLength)
		}
	}
}

func TestSummarize(t *testing.T) {
	tests := []struct{ logged, wantHeadline, wantDetails string }{
		{
			logged:       "Malformed line in checkpoint file [/d/orders-1/leader-epoch-checkpoint]: x",
			wantHeadline: "the leader-epoch-checkpoint of orders-1 is corrupt",
			wantDetails:  "A checkpoint file is corrupt",
		},
		{
			logged:       "Error while reading checkpoint file /data-1/replication-offset-checkpoint",
			wantHeadline: "replication-offset-checkpoint is corrupt",
			wantDetails:  "A checkpoint file is corrupt",
		},
		{
			logged:       "Error while reading checkpoint file x",
			wantHeadline: "a checkpoint file is corrupt, which can happen after a power failure",
			wantDetails:  "Kafka then treats",
		},
		{logged: "Invalid PEM keystore configs", wantHeadline: "Java cannot parse the PEM data"},
	}
	for _, test := range tests {
		headline, details := explain.Explain(test.logged)[0].Summarize(test.logged)
		if headline != test.wantHeadline || !strings.HasPrefix(details, test.wantDetails) {
			t.Errorf("Summarize(%q) = %q, %q, want %q and details that begin with %q",
				test.logged, headline, details, test.wantHeadline, test.wantDetails)
		}
	}
}
