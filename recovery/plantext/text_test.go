package plantext

import (
	"testing"

	"github.com/kraftctl/kraftctl/recovery"
)

// TestNodeTableCollapsesBrokers checks that consecutive brokers with identical columns
// share a row, and that controllers do not.
func TestNodeTableCollapsesBrokers(t *testing.T) {
	var list []recovery.Node
	for id := range int32(14) {
		list = append(list, recovery.Node{ID: id, Roles: []string{"broker"}, Dead: id > 11, Task: "waits"})
	}
	for _, id := range []int32{14, 15} {
		list = append(list, recovery.Node{ID: id, Roles: []string{"controller"}, Task: "waits"})
	}

	var out planWriter
	out.writeNodes(list)

	want := `
NODE   ROLES       STATE     ACTION
0-11   broker      survives  waits
12-13  broker      dead      waits
14     controller  survives  waits
15     controller  survives  waits
`
	if out.String() != want {
		t.Errorf("got:%s\nwant:%s", out.String(), want)
	}
}
