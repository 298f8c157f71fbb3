package metaprops_test

import (
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// uuidReason matches the explanation of why a text is not a UUID.
var uuidReason = regexp.MustCompile(`(?m)( as a Uuid: ).*`)

// withoutUUIDReason removes the part of a message that is worded differently from Kafka's.
func withoutUUIDReason(message string) string { return uuidReason.ReplaceAllString(message, "") }

// TestInspectAsKafka compares Inspect with the recorded output of kafka-storage info.
func TestInspectAsKafka(t *testing.T) {
	type recording struct {
		recordedLayout
		ID      string
		Version string // the Kafka version
		Kraft   bool   // process.roles is set
		Stdout  string // the report
		Error   string // the message of the exception that ended the run, if any
	}

	for _, want := range readRecordings[recording](t, "info.jsonl.gz") {
		t.Run(want.ID, func(t *testing.T) {
			disk := crash.New()
			mustMkdir(t, disk, caseDir)
			logDirs := want.create(t, disk)
			rel, err := release.Parse(want.Version)
			if err != nil {
				t.Fatal(err)
			}

			var gotReport, gotError string
			info, err := metaprops.Inspect(disk, rel, want.Kraft, logDirs)
			if err != nil {
				gotError = err.Error()
			} else {
				gotReport = strings.ReplaceAll(info.Text(), caseDir, caseDirPlaceholder)
			}

			if withoutUUIDReason(gotReport) != withoutUUIDReason(want.Stdout) {
				t.Errorf("Inspect report:\n%s\nwant:\n%s", gotReport, want.Stdout)
			}
			if gotError != want.Error {
				t.Errorf("Inspect error = %q, want %q", gotError, want.Error)
			}
		})
	}
}

// The file system operations of Inspect for one directory, in order.
const (
	statDirectory = iota + 1
	statFile
	readFile
)

// inspectWithFault inspects the formatted directory /d while one operation fails with EACCES.
func inspectWithFault(t *testing.T, rel release.Release, operation int) (*metaprops.Info, error) {
	t.Helper()
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", "version=1\n")
	disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: operation}

	const kraft = true
	return metaprops.Inspect(disk, rel, kraft, []string{"/d"})
}

func TestInspectFailsOnUnreadableFile(t *testing.T) {
	for _, rel := range []release.Release{release.V3_6, release.V4_4} {
		info, err := inspectWithFault(t, rel, readFile)
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s: Inspect = %v, %v, want a permission error", rel, info, err)
		}
	}
}

func TestInspectTreatsStatErrorAsMissing(t *testing.T) {
	tests := []struct {
		name      string
		operation int
		want      []string
	}{
		{name: "directory", operation: statDirectory, want: []string{"/d does not exist"}},
		{name: "file", operation: statFile, want: []string{"/d is not formatted."}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			info, err := inspectWithFault(t, release.Newest(), test.operation)
			if err != nil {
				t.Fatalf("Inspect: %v", err)
			}
			if !slices.Equal(info.Problems, test.want) {
				t.Errorf("Problems = %q, want %q", info.Problems, test.want)
			}
		})
	}
}

// inspectAsKafka33 inspects a directory whose meta.properties contains text.
func inspectAsKafka33(t *testing.T, text string) (*metaprops.Info, error) {
	t.Helper()
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", text)

	const kraft = true
	return metaprops.Inspect(disk, release.V3_3, kraft, []string{"/d"})
}

func TestInspectBeforeKafka37ShowsAllEntries(t *testing.T) {
	info, err := inspectAsKafka33(t, "b=2\nversion=1\na=1\nb=3\n")
	if err != nil {
		t.Fatalf("Inspect: %v", err)
	}
	if want := "{a=1, b=3, version=1}"; info.Metadata != want {
		t.Errorf("Metadata = %s; want %s", info.Metadata, want)
	}
}

// TestInspectBeforeKafka37Errors uses the messages that kafka-storage 3.3.2 printed.
func TestInspectBeforeKafka37Errors(t *testing.T) {
	tests := map[string]string{
		"version=abc": `Failed to parse version property as an int: For input string: "abc"`,
		"version=1 ":  `Failed to parse version property as an int: For input string: "1 "`,
		"version=":    `Failed to parse version property as an int: For input string: ""`,
		`a=\u1`:       `Malformed \uxxxx encoding.`,
	}

	for text, want := range tests {
		if _, err := inspectAsKafka33(t, text); err == nil || err.Error() != want {
			t.Errorf("Inspect with the file %q: error = %v; want %q", text, err, want)
		}
	}
}
