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
	tests := []struct{ dir, base, want string }{
		{dir: "", base: "x", want: "x"},
		{dir: "a", base: "x", want: "a/x"},
		{dir: "a/", base: "x", want: "a/x"},
		{dir: "/", base: "x", want: "/x"},
	}
	for _, test := range tests {
		if got := fsx.Join(filepath.FromSlash(test.dir), test.base); filepath.ToSlash(got) != test.want {
			t.Errorf("Join(%q, %q) = %q; want %q", test.dir, test.base, got, test.want)
		}
	}
}
