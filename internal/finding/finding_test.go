package finding_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestDuplicatesComparesOffsetsByValue(t *testing.T) {
	original := finding.Finding{Place: finding.Place{File: "log", Offset: new(int64(7))}}
	tests := []struct {
		name  string
		place finding.Place
		want  bool
	}{
		{name: "same offset", place: finding.Place{File: "log", Offset: new(int64(7))}, want: true},
		{name: "another offset", place: finding.Place{File: "log", Offset: new(int64(8))}},
		{name: "no offset", place: finding.Place{File: "log"}},
		{name: "another file", place: finding.Place{File: "other", Offset: new(int64(7))}},
	}
	for _, test := range tests {
		if got := original.Duplicates(finding.Finding{Place: test.place}); got != test.want {
			t.Errorf("%s: Duplicates() = %t, want %t", test.name, got, test.want)
		}
	}
}
