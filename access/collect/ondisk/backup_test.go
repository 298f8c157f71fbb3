package ondisk

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestReadBackupLimitsEveryList(t *testing.T) {
	// Each list is just long enough to exceed its limit.
	list := func(element string, limit int) string {
		return "[" + strings.Repeat(element+",", limit) + element + "]"
	}
	inContents := func(members string) string { return `{"nodes":[{"directories":[{"contents":{` + members + `}}]}]}` }
	tests := map[string]string{
		"nodes":       `{"nodes":` + list("{}", factsLimit.Items) + `}`,
		"directories": `{"nodes":[{"directories":` + list("{}", factsLimit.Items) + `}]}`,
		"config":      `{"nodes":[{"config":{"text":"` + strings.Repeat(`a\n`, factsLimit.Bytes) + `"}}]}`,
		"replicas":    inContents(`"replicas":` + list("{}", replicasLimit.Items)),
		"bad files":   inContents(`"badFiles":` + list("{}", contentsLimit.Items)),
		"checkpoints": inContents(`"checkpoints":{` + strings.Repeat(`"a":{},`, contentsLimit.Items) + `"a":{}}`),
	}
	for name, facts := range tests {
		files := fstest.MapFS{archive.FactsName: {Data: []byte(facts)}}
		_, err := ReadBackup(files, &archive.Manifest{}, "node.tar.zst")
		if err == nil || !strings.Contains(err.Error(), "has more than") {
			t.Errorf("ReadBackup with too many %s: error = %v, want an exceeded limit", name, err)
		}
	}
}

func TestReadBackupRejectsPathsOutsideTheirDirectory(t *testing.T) {
	withSegment := func(stem string) facts.Contents {
		return facts.Contents{
			Replicas: facts.NewReplicaList(facts.Replica{Name: "t-0", Topic: "t", UntrimmedSegment: stem}),
		}
	}
	withBadFile := func(path string) facts.Contents { return facts.Contents{BadFiles: []facts.BadFile{{Path: path}}} }
	tests := map[string]struct {
		contents facts.Contents
		isValid  bool
	}{
		"segment":                   {contents: withSegment("00000000000000000005"), isValid: true},
		"segment with a directory":  {contents: withSegment("../00000000000000000005")},
		"segment without an offset": {contents: withSegment("notes")},
		"bad file":                  {contents: withBadFile("/data/t-0/5.log"), isValid: true},
		"bad file from Windows":     {contents: withBadFile(`\data\t-0\5.log`), isValid: true},
		"backslashes in a name":     {contents: withBadFile(`/data/t-0/..\..\x.log`), isValid: true},
		"unreadable directory":      {contents: withBadFile("/data"), isValid: true},
		"bad file elsewhere":        {contents: withBadFile("/data2/5.log")},
		"bad file above":            {contents: withBadFile("/data/../5.log")},
		"foreign directory":         {contents: facts.Contents{ForeignDirectories: []string{"backup"}}, isValid: true},
		"parent as a foreign entry": {contents: facts.Contents{ForeignDirectories: []string{".."}}},
		"inactive replica": {
			contents: facts.Contents{Inactive: []facts.InactiveReplica{{Directory: "a/t-0.1-stray"}}},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			const settings = "process.roles=broker\nnode.id=1\nlog.dirs=/data\n"
			node := &facts.Node{
				Layout:      facts.ParseConfig([]byte(settings), config.Options{Release: release.Newest()}),
				Directories: []*facts.Directory{{Path: "/data", Contents: facts.Observe(&test.contents)}},
			}
			files, err := (&Backup{Node: node}).Files()
			if err != nil {
				t.Fatal(err)
			}

			_, err = ReadBackup(files.FS(), &archive.Manifest{Details: []byte("{}")}, "node.tar.zst")
			if (err == nil) != test.isValid {
				t.Errorf("ReadBackup: error = %v, want success = %t", err, test.isValid)
			}
		})
	}
}

func TestStaleness(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	tests := []struct {
		age                  time.Duration
		isRunning, scheduled bool
		want                 Staleness
	}{
		{age: time.Hour, want: NotStale},
		{age: -time.Minute, want: NotStale},
		{age: time.Hour + time.Second, want: TooOld},
		{age: -time.Hour, want: FromFuture},
		{isRunning: true, want: WasRunning},
		{scheduled: true, want: WasScheduled},
	}
	for _, test := range tests {
		backup := &Backup{Time: now.Add(-test.age), Node: &facts.Node{Running: test.isRunning}}
		backup.Scheduled = test.scheduled
		if got := backup.Staleness(now); got != test.want {
			t.Errorf("Staleness for %+v = %q", test, got)
		}
	}
}
