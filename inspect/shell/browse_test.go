package shell

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
)

// dirOfFiles returns a directory in which the file NAME has the content "is NAME".
func dirOfFiles(names ...string) *tree.Node {
	listNames := func() []string { return names }
	return tree.Dir(listNames, func(name string) *tree.Node {
		if !slices.Contains(names, name) {
			return nil
		}
		return tree.Scalar("is " + name)
	})
}

// sampleTree returns this tree:
//
//	/a/9, /a/10, /a/x  files with one value each
//	/b/kept            a file with a normal field and a secret field
//	/b/lost            a name that is listed but has no node, as in Kafka's tree of quotas
func sampleTree() *tree.Node {
	kept := tree.Leaf(func() []tree.Field {
		return []tree.Field{
			{Name: "open", Value: int64(1)},
			{Name: "hidden", Value: []byte("key"), Secret: true},
		}
	})
	return tree.Nodes{
		"a": dirOfFiles("10", "9", "x"),
		"b": tree.Dir(
			func() []string { return []string{"lost", "kept"} },
			func(name string) *tree.Node { return tree.Nodes{"kept": kept}[name] },
		),
	}.Dir()
}

// runCommand runs a command that must succeed, and returns its output.
func runCommand(t *testing.T, session *Session, line string) string {
	t.Helper()
	var out bytes.Buffer
	if err := session.Run(&out, strings.Fields(line)...); err != nil {
		t.Fatalf("Run(%q): %v", line, err)
	}
	return out.String()
}

func TestBrowsingCommands(t *testing.T) {
	normal := Session{Dir: "/"}
	exact := Session{Dir: "/", Exact: true}

	tests := []struct {
		name    string
		session Session
		line    string
		want    string
	}{
		{
			name:    "ls of one directory has no heading",
			session: exact,
			line:    "ls /",
			want:    "a\nb\n",
		},
		{
			name:    "ls of two directories has headings",
			session: exact,
			line:    "ls /a /b",
			want:    "a:\n10\n9\nx\n\nb:\nkept\nlost\n",
		},
		{
			name:    "ls sorts numbers by value",
			session: normal,
			line:    "ls /a",
			want:    "9\n10\nx\n",
		},
		{
			name:    "ls prints files first",
			session: exact,
			line:    "ls /a/x /a",
			want:    "x\n\na:\n10\n9\nx\n",
		},
		{
			name:    "ls of a missing path",
			session: exact,
			line:    "ls /nope",
			want:    "ls: /nope: no such file or directory.\n",
		},
		{
			name:    "ls of relative paths",
			session: Session{Dir: "/a", Exact: true},
			line:    "ls 9 ../a/1*",
			want:    "9\n10\n",
		},
		{
			name:    "cat of a file, a directory and a missing path",
			session: exact,
			line:    "cat /a/9 /a /c",
			want:    "is 9\ncat: /a: Is a directory\ncat: /c: No such file or directory.\n",
		},
		{
			name:    "cat redacts secrets",
			session: exact,
			line:    "cat /b/kept",
			want:    "open: 1\nhidden: (redacted)\n",
		},
		{
			name:    "cat shows secrets on request",
			session: Session{Dir: "/", Exact: true, ShowSecrets: true},
			line:    "cat /b/kept",
			want:    "open: 1\nhidden: a2V5\n",
		},
		{
			name:    "brackets are not wildcards",
			session: exact,
			line:    "cat /{a,b}/[9x]",
			want:    "cat: /{a,b}/[9x]: No such file or directory.\n",
		},
		{
			name:    "tree of the root",
			session: exact,
			line:    "tree /",
			want: "a:\n  10:\n    is 10\n  9:\n    is 9\n  x:\n    is x\n" +
				"b:\n  kept:\n    open: 1\n    hidden: (redacted)\n  lost:\n",
		},
		{
			name:    "tree of a missing path",
			session: exact,
			line:    "tree /c",
			want:    "tree: /c: No such file or directory.\n",
		},
		{
			name:    "find sorts as text in exact mode",
			session: exact,
			line:    "find /a /c",
			want:    "/a\n/a/10\n/a/9\n/a/x\nfind: /c: no such file or directory.\n",
		},
		{
			name:    "find sorts numbers by value",
			session: normal,
			line:    "find /a",
			want:    "/a\n/a/9\n/a/10\n/a/x\n",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			test.session.Root = sampleTree()
			if got := runCommand(t, &test.session, test.line); got != test.want {
				t.Errorf("%q printed %q, want %q", test.line, got, test.want)
			}
		})
	}
}

func TestLsFillsTheWidth(t *testing.T) {
	root := dirOfFiles("abcdef", "beta", "d", "epsilon", "gamma", "z")
	wantByWidth := map[int]string{
		0:  "abcdef\nbeta\nd\nepsilon\ngamma\nz\n",
		20: "abcdef   epsilon\nbeta     gamma\nd        z\n",
		80: "abcdef   beta     d        epsilon  gamma    z\n",
	}
	for width, want := range wantByWidth {
		session := &Session{Root: root, Dir: "/", Width: width}
		if got := runCommand(t, session, "ls"); got != want {
			t.Errorf("ls with width %d printed %q, want %q", width, got, want)
		}
	}
}

func TestRunReportsErrors(t *testing.T) {
	session := &Session{Root: sampleTree(), Dir: "/"}
	failingLines := []string{
		"find /b", // reaches the name without a node
		"frob /b", // is not a command
	}
	for _, line := range failingLines {
		if err := session.Run(io.Discard, strings.Fields(line)...); err == nil {
			t.Errorf("Run(%q) succeeded, want an error", line)
		}
	}
}

func TestAbsoluteCleansPaths(t *testing.T) {
	session := &Session{Dir: "/"}
	wantByPath := map[string]string{
		"":        "/",
		"/":       "/",
		"//a//b/": "/a/b",
		"a/./b":   "/a/b",
		"a/../b":  "/b",
		"../../a": "/a",
		"a/..":    "/",
	}
	for path, want := range wantByPath {
		if got := session.absolute(path); got != want {
			t.Errorf("absolute(%q) = %q, want %q", path, got, want)
		}
	}
}
