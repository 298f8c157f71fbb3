package table_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/table"
)

func TestFit(t *testing.T) {
	nodes := table.Table{Columns: []table.Column{
		{Heading: "NODE"},
		{Heading: "DIRECTORY ID", HideOrder: 1},
		{Heading: "STATE"},
		{Heading: "PATH", IsElastic: true},
	}}
	nodes.Add(1, "x9Vr5NUKQf6WNMfuo6_ETQ", "down", "/var/lib/kafka/production/node-é")

	const (
		complete = "NODE  DIRECTORY ID            STATE  PATH\n" +
			"1     x9Vr5NUKQf6WNMfuo6_ETQ  down   /var/lib/kafka/production/node-é\n"
		remedy = "; add '| cat' for the full table)\n"
	)
	for width, want := range map[int]string{
		0:  complete,
		69: complete,
		61: strings.Replace(complete, "/kafka/pr", "…", 1) + "(shortened to fit" + remedy,
		50: "NODE  STATE  PATH\n1     down   /var/lib/kafka/production/node-é\n(hidden: DIRECTORY ID" + remedy,
		1:  "NODE\n1\n(hidden: DIRECTORY ID, PATH, STATE" + remedy,
	} {
		if got := nodes.Fit(width); got != want {
			t.Errorf("Fit(%d) =\n%s\nwant:\n%s", width, got, want)
		}
	}
}

func TestCellsAreEscaped(t *testing.T) {
	names := table.Table{Title: "Names\n", Indent: "  "}
	if got := names.String(); got != "" {
		t.Errorf("a table without rows is %q, want no text", got)
	}

	names.Add("a\n\x00é", 1)
	names.Add("b", 2)
	if got, want := names.String(), "Names\n  a\\n\\u0000é  1\n  b           2\n"; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestLargeTableIsReadTwice(t *testing.T) {
	const rowCount = 11
	long := strings.Repeat("x", 1<<20)
	passes := 0
	var failure error
	forEachRow := func(add func(...any)) error {
		passes++
		for range rowCount {
			add("a", long)
		}
		add("widest", "z")
		return failure
	}

	large := table.Table{Columns: table.Columns("A", "B")}
	var got strings.Builder
	err := large.Stream(&got, 0, forEachRow)
	want := "A       B\n" + strings.Repeat("a       "+long+"\n", rowCount) + "widest  z\n"
	if err != nil || passes != 2 || got.String() != want {
		t.Errorf("got error %v, %d passes and %d bytes, want 2 passes and %d bytes", err, passes, got.Len(), len(want))
	}

	failure = errors.New("cannot read")
	if err := large.Stream(io.Discard, 0, forEachRow); !errors.Is(err, failure) {
		t.Errorf("got error %v, want %v", err, failure)
	}
}
