package shell

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestGlobPattern(t *testing.T) {
	for _, c := range []struct {
		glob, name string
		matches    bool
	}{
		{"*", "anything", true},
		{"a*", "abc", true},
		{"a*", "bac", false},
		{"a?c", "abc", true},
		{"a?c", "ac", false},
		{"{a,b}", "b", true},
		{"{a,b}", "c", false},
		{"x{1,2}y*", "x2yz", true},
		{`a\**`, "a*b", true},
		{`a\**`, "ab", false},
		{"a.*", "abc", false},
		{"a.*", "a.c", true},
		{"*(1)", "user(1)", true},
		{"a,b*", "a,bc", true},
	} {
		pattern := globPattern(c.glob)
		if pattern == nil || pattern.MatchString(c.name) != c.matches {
			t.Errorf("%q and %q: %v", c.glob, c.name, pattern)
		}
	}
	for _, literal := range []string{"", "abc", "a.b", `a\*`, "{a", "{a{b}}", "a}", `trailing\`} {
		if pattern := globPattern(literal); pattern != nil {
			t.Errorf("%q is not literal: %v", literal, pattern)
		}
	}
}

func TestAbsolute(t *testing.T) {
	for path, want := range map[string]string{
		"": "", "/": "", "//a//b/": "a/b", "a/./b": "a/b", "a/../b": "b", "../../a": "a", "a/..": "",
	} {
		if got := (&Session{Dir: "/"}).absolute(path); got != "/"+want {
			t.Errorf("absolute(%q) = %q", path, got)
		}
	}
}

func TestWords(t *testing.T) {
	for line, want := range map[string][]string{
		"": nil, "  ls   /a  ": {"ls", "/a"}, `cat 'a b' "c d"`: {"cat", "a b", "c d"}, `a\ b`: {"a b"}, `''`: {""}, `x"y"z`: {"xyz"}, `'a\b'`: {`a\b`},
	} {
		if got := Words(line); !slices.Equal(got, want) {
			t.Errorf("Words(%q) = %q", line, got)
		}
	}
}

func TestColumns(t *testing.T) {
	names := []string{"abcdef", "beta", "d", "epsilon", "gamma", "z"}
	for width, want := range map[int]string{
		0:  "abcdef\nbeta\nd\nepsilon\ngamma\nz\n",
		20: "abcdef   epsilon\nbeta     gamma\nd        z\n",
		80: "abcdef   beta     d        epsilon  gamma    z\n",
	} {
		s := &Session{Width: width, Root: leafDir(names...), Dir: "/"}
		var out bytes.Buffer
		if err := s.Run(&out, "ls"); err != nil || out.String() != want {
			t.Errorf("width %d: %v\n%s", width, err, out.String())
		}
	}
}

func leafDir(names ...string) *image.Node {
	return image.Dir(func() []string { return names }, func(name string) *image.Node {
		if !slices.Contains(names, name) {
			return nil
		}
		return image.Scalar("is " + name)
	})
}

// sample is a small tree with a name that leads nowhere.
func sample() *image.Node {
	kept := image.Leaf(func() []image.Field {
		return []image.Field{{Name: "open", Value: int64(1)}, {Name: "hidden", Value: []byte("key"), Secret: true}}
	})
	b := image.Dir(func() []string { return []string{"lost", "kept"} }, func(name string) *image.Node { return map[string]*image.Node{"kept": kept}[name] })
	return image.Dir(func() []string { return []string{"a", "b"} }, func(name string) *image.Node {
		return map[string]*image.Node{"a": leafDir("10", "9", "x"), "b": b}[name]
	})
}

func TestSession(t *testing.T) {
	for _, c := range []struct {
		command, targets, want string
		session                Session
	}{
		{"ls", "/", "a\nb\n", Session{Exact: true}},
		{"ls", "/a /b", "a:\n10\n9\nx\n\nb:\nkept\nlost\n", Session{Exact: true}},
		{"ls", "/a", "9\n10\nx\n", Session{}},
		{"ls", "/a/x /a", "x\n\na:\n10\n9\nx\n", Session{Exact: true}},
		{"ls", "/nope", "ls: /nope: no such file or directory.\n", Session{Exact: true}},
		{"ls", "9 ../a/1*", "9\n10\n", Session{Dir: "/a", Exact: true}},
		{"cat", "/a/9 /a /c", "is 9\ncat: /a: Is a directory\ncat: /c: No such file or directory.\n", Session{Exact: true}},
		{"cat", "/b/kept", "open: 1\nhidden: (redacted)\n", Session{Exact: true}},
		{"cat", "/b/kept", "open: 1\nhidden: a2V5\n", Session{Exact: true, Secrets: true}},
		{"tree", "/", "a:\n  10:\n    is 10\n  9:\n    is 9\n  x:\n    is x\nb:\n  kept:\n    open: 1\n    hidden: (redacted)\n  lost:\n", Session{Exact: true}},
		{"tree", "/c", "tree: /c: No such file or directory.\n", Session{Exact: true}},
		{"find", "/a /c", "/a\n/a/10\n/a/9\n/a/x\nfind: /c: no such file or directory.\n", Session{Exact: true}},
		{"find", "/a", "/a\n/a/9\n/a/10\n/a/x\n", Session{}},
		{"cat", "/{a,b}/[9x]", "cat: /{a,b}/[9x]: No such file or directory.\n", Session{Exact: true}},
	} {
		s := c.session
		s.Root = sample()
		if s.Dir == "" {
			s.Dir = "/"
		}
		var out bytes.Buffer
		if err := s.Run(&out, strings.Fields(c.command+" "+c.targets)...); err != nil || out.String() != c.want {
			t.Errorf("%s %s: %v\n%s", c.command, c.targets, err, out.String())
		}
	}
}

func TestMistakes(t *testing.T) {
	s := &Session{Root: sample(), Dir: "/"}
	for _, command := range []string{"find", "frob"} {
		if err := s.Run(&bytes.Buffer{}, command, "/b"); err == nil {
			t.Errorf("%s: no error", command)
		}
	}
}
