package scaffold_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/scaffold"
)

// draw draws a request that can be met.
func draw(t *rapid.T) scaffold.Request {
	r := scaffold.Request{
		Release:     rapid.SampledFrom(release.All()).Draw(t, "release"),
		Controllers: rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "controllers"),
		Combined:    rapid.Bool().Draw(t, "combined"),
		TLS:         rapid.Bool().Draw(t, "tls"),
		SASL:        rapid.SampledFrom([]string{scaffold.NoSASL, scaffold.Scram256, scaffold.Scram512}).Draw(t, "sasl"),
		HostPattern: rapid.SampledFrom([]string{"{role}-{n}", "k{id}.Kafka.example.com", "{role}{n}.dc-1.internal"}).Draw(t, "hosts"),
		LogDir:      "/var/lib/kafka/data", MetadataDir: "/var/lib/kafka/metadata", TLSDir: "/etc/kafka/tls",
	}
	if r.Release < release.V3_5 {
		r.SASL = scaffold.NoSASL
	}
	least := 1
	if r.Combined {
		least = r.Controllers
	}
	r.Brokers = rapid.IntRange(least, least+7).Draw(t, "brokers")
	r.Dynamic = r.Release >= release.V3_9 && rapid.Bool().Draw(t, "dynamic")
	for i := range rapid.SampledFrom([]int{0, 3, 4}).Draw(t, "racks") {
		r.Racks = append(r.Racks, fmt.Sprintf("rack-%d", i))
	}
	if rapid.Bool().Draw(t, "local") {
		r.Combined, r.TLS, r.SASL, r.Racks = true, false, scaffold.NoSASL, nil
		r.Brokers = max(r.Brokers, r.Controllers)
		r.LogDir, r.MetadataDir = "/home/me/{role}-{n}/data", "/home/me/{role}-{n}/data"
		for i := range scaffold.PortsPerNode * (r.Controllers + r.Brokers) {
			r.Local = append(r.Local, 9092+i)
		}
	}
	return r
}

// TestAccepted holds the promise: whatever is written, Kafka takes it and the production profile is silent.
func TestAccepted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := draw(t)
		files, err := scaffold.Plan(r)
		if err != nil {
			t.Fatalf("%+v: %v", r, err)
		}
		var sources []validate.Source
		for _, f := range files {
			sources = append(sources, validate.Source{Path: f.Name, Text: []byte(f.Text)})
		}
		profile := validate.Production
		if r.Local != nil {
			profile = validate.DefaultProfile
		}
		report := validate.Check(sources, validate.Options{Release: r.Release, Profile: profile})
		for _, f := range report.Findings {
			t.Errorf("%s:%d: %s: %s", f.File, f.Line, f.Rule, f.Message)
		}
		for _, f := range report.Files {
			if !f.Kafka.Accepted {
				t.Errorf("%s: Kafka says: %s", f.Path, f.Kafka.Error)
			}
		}
		for _, s := range report.Suppressed {
			if !strings.Contains(s.Reason, "kraftctl init") {
				t.Errorf("%s is ignored without its reason", s.Rule)
			}
		}
		if t.Failed() {
			t.Logf("%s", files[len(files)-1].Text)
		}
	})
}

// TestNext: each printed command names the voters and their directories, and is one line that a shell takes.
func TestNext(t *testing.T) {
	ids := make([]clusterid.ID, 3)
	for i := range ids {
		ids[i][15] = byte(i + 1)
	}
	for _, local := range []bool{false, true} {
		r := scaffold.Request{
			Release: release.V4_3, Controllers: 3, Brokers: 3, Combined: true, Dynamic: true, SASL: scaffold.NoSASL,
			HostPattern: "k{n}", LogDir: "/d/{n}/data", MetadataDir: "/d/{n}/meta", TLSDir: "/d/tls",
			Dir: "my cluster", ClusterID: ids[0], DirectoryIDs: ids, Program: "kraftctl",
		}
		want := fmt.Sprintf(" --initial-controllers 1@k1:9093:%s,2@k2:9093:%s,3@k3:9093:%s", ids[0], ids[1], ids[2])
		if local {
			r.Local = []int{1, 2, 3, 4, 5, 6, 7, 8, 9}
			want = fmt.Sprintf(" --initial-controllers 1@localhost:2:%s,2@localhost:5:%s,3@localhost:8:%s", ids[0], ids[1], ids[2])
		}
		files, err := scaffold.Plan(r)
		if err != nil {
			t.Fatal(err)
		}
		text := scaffold.Next(r, files)
		if !strings.Contains(text, want) || !strings.Contains(text, "'my cluster") {
			t.Errorf("local %t: no %q in\n%s", local, want, text)
		}
	}
}

// TestNothingIgnored is a cluster for production: it needs no ignores.
func TestNothingIgnored(t *testing.T) {
	files, err := scaffold.Plan(scaffold.Request{
		Release: release.V4_2, Controllers: 3, Brokers: 5, TLS: true, SASL: scaffold.Scram512, Dynamic: true,
		HostPattern: "{role}-{n}", LogDir: "/var/lib/kafka/data", MetadataDir: "/var/lib/kafka/metadata", TLSDir: "/etc/kafka/tls",
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(files) != 8 {
		t.Fatalf("%d files", len(files))
	}
	for _, f := range files {
		if strings.Contains(f.Text, "kraftctl:ignore") {
			t.Errorf("%s has ignores:\n%s", f.Name, f.Text)
		}
	}
}

func TestRefused(t *testing.T) {
	valid := scaffold.Request{
		Release: release.Newest(), Controllers: 3, Brokers: 3, SASL: scaffold.NoSASL,
		HostPattern: "{role}-{n}", LogDir: "/d/data", MetadataDir: "/d/meta", TLSDir: "/d/tls",
	}
	if _, err := scaffold.Plan(valid); err != nil {
		t.Fatal(err)
	}
	for what, change := range map[string]func(*scaffold.Request){
		"should be odd: 2 voters tolerate":            func(r *scaffold.Request) { r.Controllers = 2 },
		"value 0 for --brokers":                       func(r *scaffold.Request) { r.Brokers = 0 },
		"value 10001 for --brokers":                   func(r *scaffold.Request) { r.Brokers = 10_001 },
		"value 2 for --brokers":                       func(r *scaffold.Request) { r.Brokers, r.Combined = 2, true },
		"a dynamic quorum requires":                   func(r *scaffold.Request) { r.Dynamic, r.Release = true, release.V3_8 },
		`"plain" for --sasl`:                          func(r *scaffold.Request) { r.SASL = "plain" },
		"SCRAM in KRaft mode requires":                func(r *scaffold.Request) { r.SASL, r.Release = scaffold.Scram256, release.V3_4 },
		"1 rack, but default.replication.factor is 3": func(r *scaffold.Request) { r.Racks = []string{"a"} },
		"which is not a host name":                    func(r *scaffold.Request) { r.HostPattern = "{role}_{n}" },
		`produces "10.0.0.1"`:                         func(r *scaffold.Request) { r.HostPattern = "10.0.0.{id}" },
		`the same host name "kafka"`:                  func(r *scaffold.Request) { r.HostPattern = "kafka" },
		`directory "data"`:                            func(r *scaffold.Request) { r.LogDir = "data" },
		"temporary directory /tmp/x":                  func(r *scaffold.Request) { r.LogDir = "/tmp/x" },
		"is inside log directory /d/data":             func(r *scaffold.Request) { r.MetadataDir, r.Combined = "/d/data/meta", true },
	} {
		r := valid
		change(&r)
		if _, err := scaffold.Plan(r); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("%s: the error is %v", what, err)
		}
	}
}
