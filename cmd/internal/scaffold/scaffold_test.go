package scaffold_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/scaffold"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// drawRequest generates a random valid request.
func drawRequest(t *rapid.T) scaffold.Request {
	mechanisms := []string{scaffold.NoSASL, scaffold.Scram256, scaffold.Scram512}
	hostPatterns := []string{"{role}-{n}", "k{id}.Kafka.example.com", "{role}{n}.dc-1.internal"}
	r := scaffold.Request{
		Release:     rapid.SampledFrom(release.All()).Draw(t, "release"),
		Controllers: rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "controllers"),
		Combined:    rapid.Bool().Draw(t, "combined"),
		TLS:         rapid.Bool().Draw(t, "tls"),
		SASL:        rapid.SampledFrom(mechanisms).Draw(t, "sasl"),
		HostPattern: rapid.SampledFrom(hostPatterns).Draw(t, "hosts"),
		LogDir:      "/var/lib/kafka/data",
		MetadataDir: "/var/lib/kafka/metadata",
		TLSDir:      "/etc/kafka/tls",
	}
	if r.Release < release.V3_5 {
		r.SASL = scaffold.NoSASL
	}

	minBrokers := 1
	if r.Combined {
		minBrokers = r.Controllers
	}
	const maxExtraBrokers = 7
	r.Brokers = rapid.IntRange(minBrokers, minBrokers+maxExtraBrokers).Draw(t, "brokers")
	r.Dynamic = r.Release >= release.V3_9 && rapid.Bool().Draw(t, "dynamic")

	// Plan rejects 1 or 2 racks if they are fewer than the replication factor.
	rackCount := rapid.SampledFrom([]int{0, 3, 4}).Draw(t, "racks")
	for i := range rackCount {
		r.Racks = append(r.Racks, fmt.Sprintf("rack-%d", i))
	}

	if rapid.Bool().Draw(t, "local") {
		makeLocal(&r)
	}
	return r
}

// makeLocal changes a request as "kraftctl init --local" does.
func makeLocal(r *scaffold.Request) {
	r.Local = true
	r.Combined = true
	r.TLS = false
	r.SASL = scaffold.NoSASL
	r.Racks = nil
	r.Brokers = max(r.Brokers, r.Controllers)
	r.LogDir = "/home/me/{role}-{n}/data"
	r.MetadataDir = r.LogDir

	const firstPort = 9092
	for i := range scaffold.PortsPerNode * (r.Controllers + r.Brokers) {
		r.Ports = append(r.Ports, firstPort+i)
	}
}

// TestGeneratedFilesPassValidation checks that Kafka accepts all generated files, that the
// linter has no findings, and that every suppression gives its reason.
func TestGeneratedFilesPassValidation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := drawRequest(t)
		files, err := scaffold.Plan(r)
		if err != nil {
			t.Fatalf("Plan(%+v) failed: %v", r, err)
		}

		var sources []find.Source
		for _, f := range files {
			sources = append(sources, find.Source{Path: f.Name, Text: []byte(f.Text)})
		}
		profile := model.Production
		if r.Local {
			profile = model.DefaultProfile
		}
		report := validate.Check(sources, validate.Options{Release: r.Release, Profile: profile})

		for _, f := range report.Findings {
			t.Errorf("unexpected finding: %s:%d: %s: %s", f.File, f.Line, f.Rule, f.Message)
		}
		for _, file := range report.Files {
			if !file.Kafka.Accepted {
				t.Errorf("Kafka rejects %s: %s", file.Path, file.Kafka.Error)
			}
		}
		for _, suppressed := range report.Suppressed {
			if !strings.Contains(suppressed.Reason, "kraftctl init") {
				t.Errorf("%s is suppressed with reason %q, want a reason that mentions kraftctl init",
					suppressed.Rule, suppressed.Reason)
			}
		}
		if t.Failed() {
			t.Logf("last file of request %+v:\n%s", r, files[len(files)-1].Text)
		}
	})
}

// TestNext checks that the commands list the initial controllers and quote paths.
func TestNext(t *testing.T) {
	ids := []clusterid.ID{{15: 1}, {15: 2}, {15: 3}} // three IDs that differ in their last byte
	tests := []struct {
		name       string
		localPorts []int
		voters     string // a format that takes the directory IDs
	}{
		{name: "separate hosts", voters: "1@k1:9093:%s,2@k2:9093:%s,3@k3:9093:%s"},
		{
			name:       "local",
			localPorts: []int{1, 2, 3, 4, 5, 6, 7, 8, 9}, // client, controller and internal port of each node
			voters:     "1@localhost:2:%s,2@localhost:5:%s,3@localhost:8:%s",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := scaffold.Request{
				Release:      release.V4_3,
				Controllers:  3,
				Brokers:      3,
				Combined:     true,
				Dynamic:      true,
				SASL:         scaffold.NoSASL,
				HostPattern:  "k{n}",
				LogDir:       "/d/{n}/data",
				MetadataDir:  "/d/{n}/meta",
				TLSDir:       "/d/tls",
				Local:        test.localPorts != nil,
				Ports:        test.localPorts,
				Dir:          "my cluster",
				ClusterID:    ids[0],
				DirectoryIDs: ids,
				Program:      "kraftctl",
			}
			files, err := scaffold.Plan(r)
			if err != nil {
				t.Fatal(err)
			}

			got := scaffold.Next(r, files)
			voters := fmt.Sprintf(test.voters, ids[0], ids[1], ids[2])
			for _, want := range []string{" --initial-controllers " + voters, "'my cluster"} {
				if !strings.Contains(got, want) {
					t.Errorf("Next does not contain %q:\n%s", want, got)
				}
			}
		})
	}
}

func TestProductionClusterSuppressesNothing(t *testing.T) {
	r := scaffold.Request{
		Release:     release.V4_2,
		Controllers: 3,
		Brokers:     5,
		TLS:         true,
		SASL:        scaffold.Scram512,
		Dynamic:     true,
		HostPattern: "{role}-{n}",
		LogDir:      "/var/lib/kafka/data",
		MetadataDir: "/var/lib/kafka/metadata",
		TLSDir:      "/etc/kafka/tls",
	}
	files, err := scaffold.Plan(r)
	if err != nil {
		t.Fatal(err)
	}

	if want := r.Controllers + r.Brokers; len(files) != want {
		t.Fatalf("got %d files, want %d", len(files), want)
	}
	for _, file := range files {
		if strings.Contains(file.Text, "kraftctl:ignore") {
			t.Errorf("%s suppresses a rule:\n%s", file.Name, file.Text)
		}
	}
}

func TestPlanRejectsInvalidRequests(t *testing.T) {
	valid := scaffold.Request{
		Release:     release.Newest(),
		Controllers: 3,
		Brokers:     3,
		SASL:        scaffold.NoSASL,
		HostPattern: "{role}-{n}",
		LogDir:      "/d/data",
		MetadataDir: "/d/meta",
		TLSDir:      "/d/tls",
	}
	if _, err := scaffold.Plan(valid); err != nil {
		t.Fatalf("Plan(%+v) failed: %v", valid, err)
	}

	tests := []struct {
		name    string
		wantErr string
		modify  func(r *scaffold.Request)
	}{
		{
			name:    "even number of controllers",
			wantErr: "should be odd: 2 voters tolerate",
			modify:  func(r *scaffold.Request) { r.Controllers = 2 },
		},
		{
			name:    "no brokers",
			wantErr: "value 0 for --brokers",
			modify:  func(r *scaffold.Request) { r.Brokers = 0 },
		},
		{
			name:    "too many brokers",
			wantErr: "value 10001 for --brokers",
			modify:  func(r *scaffold.Request) { r.Brokers = 10_001 },
		},
		{
			name:    "unsupported SASL mechanism",
			wantErr: `"plain" for --sasl`,
			modify:  func(r *scaffold.Request) { r.SASL = "plain" },
		},
		{
			name:    "underscore in host name",
			wantErr: "which is not a host name",
			modify:  func(r *scaffold.Request) { r.HostPattern = "{role}_{n}" },
		},
		{
			name:    "IP address as host name",
			wantErr: `produces "10.0.0.1"`,
			modify:  func(r *scaffold.Request) { r.HostPattern = "10.0.0.{id}" },
		},
		{
			name:    "duplicate host name",
			wantErr: `the same host name "kafka"`,
			modify:  func(r *scaffold.Request) { r.HostPattern = "kafka" },
		},
		{
			name:    "relative directory",
			wantErr: `directory "data"`,
			modify:  func(r *scaffold.Request) { r.LogDir = "data" },
		},
		{
			name:    "temporary directory",
			wantErr: "temporary directory /tmp/x",
			modify:  func(r *scaffold.Request) { r.LogDir = "/tmp/x" },
		},
		{
			name:    "too few racks",
			wantErr: "1 rack, but default.replication.factor is 3",
			modify:  func(r *scaffold.Request) { r.Racks = []string{"a"} },
		},
		{
			name:    "fewer brokers than combined nodes",
			wantErr: "value 2 for --brokers",
			modify: func(r *scaffold.Request) {
				r.Combined = true
				r.Brokers = 2
			},
		},
		{
			name:    "dynamic quorum before 3.9",
			wantErr: "a dynamic quorum requires",
			modify: func(r *scaffold.Request) {
				r.Dynamic = true
				r.Release = release.V3_8
			},
		},
		{
			name:    "SCRAM before 3.5",
			wantErr: "SCRAM in KRaft mode requires",
			modify: func(r *scaffold.Request) {
				r.SASL = scaffold.Scram256
				r.Release = release.V3_4
			},
		},
		{
			name:    "nested directories",
			wantErr: "is inside log directory /d/data",
			modify: func(r *scaffold.Request) {
				r.Combined = true
				r.MetadataDir = "/d/data/meta"
			},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := valid
			test.modify(&r)
			_, err := scaffold.Plan(r)
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("Plan(%+v) error = %v, want one that contains %q", r, err, test.wantErr)
			}
		})
	}
}

func TestPlanRaisesMetadataRetention(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := drawRequest(t)
		files, err := scaffold.Plan(r)
		if err != nil {
			t.Fatal(err)
		}

		want := !r.Local && r.Release > release.V3_3 // Kafka 3.3 has no limit to raise
		for _, file := range files {
			if got := strings.Contains(file.Text, "\nmetadata.max.retention.bytes=2147483648\n"); got != want {
				t.Errorf("%s raises the retention limit: %t, want %t\n%s", file.Name, got, want, file.Text)
			}
		}
	})
}
