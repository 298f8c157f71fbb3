package dump_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestRegistrationFlagsInJSON(t *testing.T) {
	const (
		segment       = "00000000000000000000.log"
		recordVersion = 1 // the first version with inControlledShutdown
	)
	tests := []struct {
		name       string
		fenced     int8
		wantFenced any
	}{
		{name: "set", fenced: 1, wantFenced: true},
		{name: "cleared", fenced: -1, wantFenced: false},
		{name: "unknown value that starts with 1", fenced: 12, wantFenced: 12.0},
		{name: "lowest value", fenced: -128, wantFenced: -128.0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			change := &metadata.BrokerRegistrationChangeRecord{Fenced: test.fenced, InControlledShutdown: 1}
			var batches metalog.BatchBuilder
			batches.Values(0, metadata.AppendFramed(nil, change, recordVersion))
			files := fstest.MapFS{segment: {Data: batches.Data}}

			objects := dumpObjects(t, files, dump.Options{}, segment)
			if got := objects[0].Data["fenced"]; got != test.wantFenced {
				t.Errorf("the flag %d is printed as %v, want %v", test.fenced, got, test.wantFenced)
			}
		})
	}
}
