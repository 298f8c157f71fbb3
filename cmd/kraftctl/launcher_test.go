package main

// This file tests .ci/kraftctl, the script with which the GitHub Action and the pre-commit
// hooks download or build kraftctl and then run it.

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// prepareReleases is a shell script that creates a checkout with only the launcher, a valid
// release v1.0.0, and a release v1.0.1 whose checksums are wrong. The released "binary"
// prints its arguments.
const prepareReleases = `
mkdir -p checkout/.ci releases/v1.0.0
cp "$SCRIPT" checkout/.ci/
cd releases/v1.0.0
printf '#!/bin/sh\necho released "$@"\n' >kraftctl
chmod +x kraftctl
for os in linux darwin; do
	for arch in amd64 arm64; do tar -czf kraftctl_${os}_$arch.tar.gz kraftctl; done
done
$(command -v sha256sum || echo shasum -a 256) *.tar.gz >checksums.txt
cp -r . ../v1.0.1
sed -i.bak 's/^...../00000/' ../v1.0.1/checksums.txt
`

// TestReleasedBinary checks that the launcher runs a released binary only if its checksum
// matches. The checkout has no source code, so the launcher cannot fall back to building.
func TestReleasedBinary(t *testing.T) {
	requirePrograms(t, "bash", "curl", "tar")
	dir := t.TempDir()
	prepare := exec.Command("bash", "-ec", prepareReleases)
	prepare.Dir = dir
	prepare.Env = append(os.Environ(), "SCRIPT="+repoPath(t, ".ci/kraftctl"))
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("preparing the releases: %v\n%s", err, out)
	}

	tests := []struct {
		name, tag string
		wantRun   bool
	}{
		{name: "valid release", tag: "v1.0.0", wantRun: true},
		{name: "wrong checksum", tag: "v1.0.1"},
		{name: "missing release", tag: "v2.0.0"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cmd := exec.Command(filepath.Join(dir, "checkout/.ci/kraftctl"), "validate", ".")
			cmd.Env = append(os.Environ(), "KRAFTCTL_TAG="+test.tag, "KRAFTCTL_RELEASES=file://"+dir+"/releases")
			out, err := cmd.Output()

			if succeeded := err == nil; succeeded != test.wantRun {
				t.Errorf("%s: error = %v, want success: %t", test.tag, err, test.wantRun)
			}
			if ran := string(out) == "released validate .\n"; ran != test.wantRun {
				t.Errorf("%s: output = %q, want the binary to run: %t", test.tag, out, test.wantRun)
			}
		})
	}
}
