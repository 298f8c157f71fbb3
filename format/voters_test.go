package format_test

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const voterDirectory = "MvDxzVmcRsaTz33bUuRU6A"

// quorumRequest returns a request with the given value of --initial-controllers.
func quorumRequest(t *testing.T, voters string) format.Request {
	t.Helper()
	req := newRequest(t, release.Newest(), dynamicConfig, t.TempDir()+"/d")
	req.InitialControllers = &voters
	return req
}

// TestVoterHosts verifies that the hosts are normalized to the forms that kafka-storage
// 4.3.1 wrote to the snapshot.
func TestVoterHosts(t *testing.T) {
	tests := []struct {
		name string
		host string
		want string
	}{
		{name: "mixed case", host: "Kafka1.Example", want: "Kafka1.Example"},
		{name: "IPv4", host: "10.0.0.1", want: "10.0.0.1"},
		{name: "IPv6", host: "[::1]", want: "0:0:0:0:0:0:0:1"},
		{name: "empty", host: "", want: "localhost"},
		{name: "IPv4-mapped IPv6", host: "[::ffff:1.2.3.4]", want: "1.2.3.4"},
		{name: "with a space", host: "a b", want: "a b"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			plan := mustPlan(t, quorumRequest(t, fmt.Sprintf("1@%s:9093:%s", test.host, voterDirectory)))
			if got := plan.Voters[0].Endpoints[0].Host; got != test.want {
				t.Errorf("host %q became %q, want %q", test.host, got, test.want)
			}
		})
	}
}

// TestInvalidVotersAreRejected verifies that the error for an invalid --initial-controllers
// value has a hint that shows the syntax.
func TestInvalidVotersAreRejected(t *testing.T) {
	const directory = ":" + voterDirectory

	tests := []struct {
		name   string
		voters string
	}{
		{name: "empty", voters: ""},
		{name: "only a separator", voters: " , "},
		{name: "only an ID", voters: "1"},
		{name: "missing ID", voters: "@a:1" + directory},
		{name: "ID is not a number", voters: "x@a:1" + directory},
		{name: "negative ID", voters: "-1@a:1" + directory},
		{name: "missing address", voters: "1@"},
		{name: "unclosed bracket", voters: "1@[::1:1" + directory},
		{name: "text after the bracket", voters: "1@[::1]x:1" + directory},
		{name: "missing port", voters: "1@a"},
		{name: "port is not a number", voters: "1@a:b" + directory},
		{name: "port out of range", voters: "1@a:65536" + directory},
		{name: "missing directory ID", voters: "1@a:1"},
		{name: "invalid directory ID", voters: "1@a:1:short"},
		{name: "duplicate voter", voters: strings.Repeat("1@a:1"+directory+",", 2)},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const want = "ID@HOST:PORT:DIRECTORY-ID"
			got := mustReject(t, quorumRequest(t, test.voters))
			if !strings.Contains(got.Hint, want) {
				t.Errorf("voters %q: hint = %q, want one that contains %q", test.voters, got.Hint, want)
			}
		})
	}
}

// TestVotersRoundTrip verifies that any valid list of voters is parsed and sorted by ID.
func TestVotersRoundTrip(t *testing.T) {
	const (
		maxNodeID = 5000
		maxVoters = 9
		idSize    = len(clusterid.ID{})
	)
	base := quorumRequest(t, "")
	rapid.Check(t, func(t *rapid.T) {
		ids := rapid.SliceOfNDistinct(rapid.Int32Range(0, maxNodeID), 1, maxVoters, rapid.ID[int32]).Draw(t, "ids")
		var entries []string
		var want []image.Voter
		for _, id := range ids {
			endpoint := image.Endpoint{
				Name:     "CONTROLLER",
				Host:     rapid.StringMatching(`[a-z][a-z0-9.-]{0,20}`).Draw(t, "host"),
				Port:     rapid.Uint16().Draw(t, "port"),
				Protocol: -1,
			}
			voter := image.Voter{
				ID:        id,
				Endpoints: []image.Endpoint{endpoint},
				Versions:  image.Range{Max: 1},
				Directory: clusterid.ID(rapid.SliceOfN(rapid.Byte(), idSize, idSize).Draw(t, "directory")),
			}
			want = append(want, voter)
			entries = append(entries, fmt.Sprintf("%d@%s:%s", id, endpoint.Address(), voter.Directory))
		}
		slices.SortFunc(want, func(a, b image.Voter) int { return cmp.Compare(a.ID, b.ID) })

		req := base
		req.InitialControllers = new(strings.Join(entries, " , "))
		plan, err := format.NewPlan(seeded(req))
		if err != nil {
			t.Fatal(err)
		}

		if !reflect.DeepEqual(plan.Voters, want) {
			t.Fatalf("voters for %q = %+v, want %+v", *req.InitialControllers, plan.Voters, want)
		}
	})
}

// TestVoterDirectoryID verifies that a node gets the directory ID from
// --initial-controllers only if the entry has its node ID, which is 1.
func TestVoterDirectoryID(t *testing.T) {
	t.Run("listed node", func(t *testing.T) {
		plan := mustPlan(t, quorumRequest(t, "1@a:1:"+voterDirectory))
		if got := metaPropertiesOf(t, plan.Directories[0]).DirectoryID.String(); got != voterDirectory {
			t.Errorf("directory.id = %s, want %s", got, voterDirectory)
		}
	})

	t.Run("unlisted node", func(t *testing.T) {
		plan := mustPlan(t, quorumRequest(t, "2@a:1:"+voterDirectory))
		if got := metaPropertiesOf(t, plan.Directories[0]).DirectoryID.String(); got == voterDirectory {
			t.Errorf("directory.id = %s, want a new ID", got)
		}
	})
}
