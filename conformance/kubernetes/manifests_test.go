//go:build kubernetes

package kubernetes

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v3"
)

// TestRuleExamples checks that the API server accepts the manifests on the rule pages. It reads
// the files from which the pages are generated, because a page shows the fix only as a diff.
func TestRuleExamples(t *testing.T) {
	ns := newNamespace(t)
	sources, err := filepath.Glob(repositoryRoot + "/validate/catalogue/*.txtar")
	if err != nil {
		t.Fatal(err)
	}

	checked := 0
	for _, source := range sources {
		for _, file := range txtar.Parse([]byte(readFile(t, source))).Files {
			if !bytes.Contains(file.Data, []byte("apiVersion:")) {
				continue
			}
			objects := builtInObjects(t, file.Data)
			if objects == "" {
				t.Logf("not checked: %s in %s has only Strimzi resources", file.Name, filepath.Base(source))
				continue
			}

			create := ns.kubectlCommand("create", "--dry-run=server", "--validate=strict", "--filename=-")
			create.Stdin = strings.NewReader(objects)
			if err := run(create).err(); err != nil {
				t.Errorf("%s in %s: %v", file.Name, filepath.Base(source), err)
			}
			checked++
		}
	}
	if checked == 0 {
		t.Error("found no Kubernetes manifests in the rule examples")
	}
}

// builtInObjects returns a manifest without Strimzi's resources, which the API server does not know.
func builtInObjects(t *testing.T, manifest []byte) string {
	t.Helper()
	var kept []string
	for document := range strings.SplitSeq(string(manifest), "\n---\n") {
		var object struct {
			APIVersion string `yaml:"apiVersion"`
		}
		if err := yaml.NewDecoder(strings.NewReader(document)).Decode(&object); err != nil && !errors.Is(err, io.EOF) {
			t.Fatalf("%v in:\n%s", err, document)
		}
		if !strings.Contains(object.APIVersion, "strimzi.io/") {
			kept = append(kept, document)
		}
	}
	return strings.Join(kept, "\n---\n")
}

func TestRoleIsAccepted(t *testing.T) {
	ns := newNamespace(t)
	ns.kubectl("create", "--validate=strict", "--filename", repositoryRoot+"/deploy/kubernetes/role.yaml").mustSucceed(t)
}
