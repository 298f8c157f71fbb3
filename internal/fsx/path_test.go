package fsx_test

import (
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestParent(t *testing.T) {
	tests := []struct{ name, want string }{
		{name: "/a/b", want: "/a"},
		{name: "/a/b/", want: "/a"},
		{name: "/a", want: "/"},
		{name: "/", want: "/"},
		{name: "a", want: "."},
		{name: "a/b", want: "a"},
		{name: "a/..", want: "a"},
		{name: "a//b", want: "a"},
	}
	for _, test := range tests {
		if got := fsx.Parent(filepath.FromSlash(test.name)); filepath.ToSlash(got) != test.want {
			t.Errorf("Parent(%q) = %q; want %q", test.name, got, test.want)
		}
	}
}

func TestJoin(t *testing.T) {
	for dir, want := range map[string]string{"": "x", "a": "a/x", "a/": "a/x", "/": "/x"} {
		if got := fsx.Join(filepath.FromSlash(dir), "x"); filepath.ToSlash(got) != want {
			t.Errorf("Join(%q, x) = %q; want %q", dir, got, want)
		}
	}
}
