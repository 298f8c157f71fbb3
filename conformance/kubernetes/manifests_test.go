//go:build kubernetes

package kubernetes

import (
	"bytes"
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

	// The examples are minimal, so their pods have no security context.
	ns.kubectl("label", "namespace", ns.name, "pod-security.kubernetes.io/enforce-").mustSucceed(t)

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
				t.Logf("not checked: %s in %s has only custom resources", file.Name, filepath.Base(source))
				continue
			}

			create := ns.kubectlCommand("create", "--dry-run=server", "--validate=strict", "--filename=-")
			create.Stdin = strings.NewReader(objects)

			// This rule predicts that the API server rejects the manifest.
			wantError := filepath.Base(source) == "variable-not-a-string.txtar" && strings.HasPrefix(file.Name, "bad/")
			if err := run(create).err(); (err != nil) != wantError {
				t.Errorf("%s in %s: got error %v, want error: %t", file.Name, filepath.Base(source), err, wantError)
			}
			checked++
		}
	}
	if checked == 0 {
		t.Error("found no Kubernetes manifests in the rule examples")
	}
}

// builtInObjects returns a manifest without the resources of Strimzi and Flux, which the API
// server does not know.
func builtInObjects(t *testing.T, manifest []byte) string {
	t.Helper()
	var kept []string
	for document := range strings.SplitSeq(string(manifest), "\n---\n") {
		var object struct {
			APIVersion string `yaml:"apiVersion"`
		}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("invalid YAML: %v\n%s", err, document)
		}
		if !strings.Contains(object.APIVersion, "strimzi.io/") && !strings.Contains(object.APIVersion, "fluxcd.io/") {
			kept = append(kept, document)
		}
	}
	return strings.Join(kept, "\n---\n")
}

// TestRole checks that deploy/kubernetes/role.yaml permits each way in which kraftctl
// reaches a node.
func TestRole(t *testing.T) {
	skipIfShort(t)
	ns := deployExample(t, singleNode)
	ns.awaitReady(t, 1)
	kubeconfig := ns.createRoleKubeconfig(t)

	// checkUses runs a command as the service account. It must succeed, and its standard error
	// must mention the access method.
	checkUses := func(method string, args ...string) {
		t.Helper()
		got := kraftctl(append(args, ns.address(), "--kubeconfig", kubeconfig)...)
		got.checkCode(t, 0)
		if !strings.Contains(got.stderr, method) {
			t.Errorf("%s\nwant standard error to mention %q", got, method)
		}
	}
	checkUses("port-forward", "quorum", "status", "--trace")
	checkUses("exec", "inspect", "verify", "--trace")

	// With the wrong cluster ID, ensure (the third init container) refuses to start the node
	// and exits with code 3. No container is then running.
	ns.apply(t, singleNode, otherClusterID)
	eventually(t, "ensure has failed", func() error {
		return ns.kubectl("wait", "pod/kafka-0", "--timeout=10s",
			"--for=jsonpath={.status.initContainerStatuses[2].lastState.terminated.exitCode}=3").err()
	})
	checkUses("ephemeral container", "inspect", "verify", allowHelpers)

	// Without a pod, only the claim remains.
	ns.kubectl("scale", "statefulset/kafka", "--replicas=0").mustSucceed(t)
	ns.awaitDeletion(t, "kafka-0")
	checkUses("temporary pod", "inspect", "verify", allowHelpers)
}

// TestNamespaceAndPermissions checks the short addresses, their completion, and the list of missing
// permissions. It does not start Kafka.
func TestNamespaceAndPermissions(t *testing.T) {
	skipIfShort(t)
	ns := deployExample(t, edit{from: "replicas: 3", to: "replicas: 0"})
	asOperator := "--kubeconfig=" + ns.createRoleKubeconfig(t)

	// A change to a Role takes a moment to apply.
	checkPrints := func(want string, args ...string) {
		t.Helper()
		eventually(t, "kraftctl prints "+want, func() error {
			if got := kraftctl(args...); !strings.Contains(got.stdout+got.stderr, want) {
				return got.unexpected()
			}
			return nil
		})
	}
	checkPrints("using "+ns.address(), "status", asOperator, "-n", ns.name)
	checkPrints("using "+ns.address(), "status", asOperator, "k8s://"+ns.name)
	checkPrints(ns.address()+"\n", "__complete", "status", asOperator, "k8s://"+ns.name+"/")
	checkPrints(ns.name+"\n", "__complete", "status", "-n", "")

	// Remove the rules for pods/exec and pods/portforward, and for claims and events.
	ns.kubectl("patch", "role", "kraftctl", "--type=json",
		`--patch=[{"op":"remove","path":"/rules/4"},{"op":"remove","path":"/rules/3"}]`).mustSucceed(t)
	checkPrints("missing: list persistentvolumeclaims (to find the nodes); create pods/portforward (to connect); "+
		"list events (for doctor); create pods/exec (to read volumes)", "status", asOperator, ns.address())
}

// createRoleKubeconfig creates a service account that has only the permissions in
// deploy/kubernetes/role.yaml, and returns the path of a kubeconfig for that account.
func (ns *namespace) createRoleKubeconfig(t *testing.T) string {
	t.Helper()
	ns.create(t, readFile(t, repositoryRoot+"/deploy/kubernetes/role.yaml"))
	ns.shell(`
		kubectl -n "$NAMESPACE" create serviceaccount operator
		kubectl -n "$NAMESPACE" create rolebinding kraftctl --role=kraftctl --serviceaccount="$NAMESPACE:operator"
		token=$(kubectl -n "$NAMESPACE" create token operator)
		kubectl config view --minify --flatten >kubeconfig
		kubectl --kubeconfig=kubeconfig config set-credentials role-test --token="$token"
		kubectl --kubeconfig=kubeconfig config set-context --current --user=role-test
	`).mustSucceed(t)
	return filepath.Join(ns.dir, "kubeconfig")
}
