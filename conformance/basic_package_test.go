//go:build conformance

package conformance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestPackages builds a release and verifies that its deb package installs the command,
// the manual pages and the completions. It builds goreleaser, which takes minutes.
func TestPackages(t *testing.T) {
	requireFullSuite(t)
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("SKIPPED, NOT CHECKED: no dpkg")
	}

	// Build in a clone, so that the working tree stays clean.
	clone := t.TempDir()
	runCommand(t, "", "git", "clone", "-q", "..", clone).mustSucceed(t, "git clone")
	runCommand(t, clone, "make", "package").mustSucceed(t, "make package")
	for _, pattern := range []string{"*.tar.gz", "*.zip", "*.deb", "*.rpm", "*.apk", "*.sbom.json", "checksums.txt"} {
		if len(globFiles(t, clone, "dist", pattern)) == 0 {
			t.Errorf("a release has no %s", pattern)
		}
	}

	// The layers of the image are not compressed.
	runCommand(t, clone, "grep", "-q", "==== github.com/spf13/cobra@", "kraftctl-image.tar").
		mustSucceed(t, "finding the licenses in the image")
	runCommand(t, clone, "tar", "-tzf", "dist/kraftctl_linux_amd64.tar.gz", "LICENSE", "THIRD_PARTY_LICENSES").
		mustSucceed(t, "finding the licenses in the archive")

	// Install into a temporary root, which needs an empty dpkg database.
	target := t.TempDir()
	if err := os.MkdirAll(filepath.Join(target, "var", "lib", "dpkg", "updates"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"status", "available"} {
		if err := os.WriteFile(filepath.Join(target, "var", "lib", "dpkg", name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	runCommand(t, "", "dpkg", "--root", target, "--force-architecture", "--force-not-root",
		"--install", filepath.Join(clone, "dist", "kraftctl_linux_amd64.deb")).mustSucceed(t, "dpkg")

	got := runCommand(t, "", filepath.Join(target, "usr", "bin", "kraftctl"), "version")
	got.mustSucceed(t, "the installed command")
	if !strings.HasPrefix(got.stdout, "kraftctl ") {
		t.Errorf("version printed %q, want the prefix kraftctl", got.stdout)
	}
	for _, file := range []string{"share/man/man1/kraftctl.1", "share/bash-completion/completions/kraftctl"} {
		if _, err := os.Stat(filepath.Join(target, "usr", file)); err != nil {
			t.Error(err)
		}
	}
}
