package page

import (
	"bufio"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
)

func TestRowCannotEndTheScript(t *testing.T) {
	row := &tableRow{
		offset: 1, lastOffset: 2, time: 3, lastTime: 4, epoch: 5, controller: -1,
		kind: timeline.Kinds()[6], level: timeline.Bad, text: `"a" & </script>`,
		nodes: []int32{7, 8}, copies: []string{"second"}, history: 9,
	}
	var out strings.Builder
	buffered := bufio.NewWriter(&out)
	writeArray(buffered, "EVENTS", []*tableRow{row}, func(dst []byte, row *tableRow) []byte {
		return row.appendJSON(dst, newTopicTable(nil), []string{"first", "second"})
	})
	if err := buffered.Flush(); err != nil {
		t.Fatal(err)
	}

	want := "const EVENTS = [\n" +
		`[1,2,3,4,5,-1,6,"\"a\" \u0026 \u003c/script\u003e",[7,8],0,[1],9,"bad"]` + "\n,];\n"
	if got := out.String(); got != want {
		t.Errorf("the row is written as %s, want %s", got, want)
	}
}
