package kustomize

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// overlaysOf reads base/kafka.yaml, its kustomization, and those in the given directories, which include it.
func overlaysOf(kustomizations map[string]string) *Overlays {
	files := []workspace.File{
		{Name: "base/kafka.yaml", Data: []byte("apiVersion: v1\nkind: Pod\nimage: apache/kafka\n")},
		{Name: "base/kustomization.yaml", Data: []byte("resources: [kafka.yaml]\n")},
	}
	for dir, text := range kustomizations {
		data := []byte("resources: [../base]\n" + text)
		files = append(files, workspace.File{Name: dir + "/kustomization.yaml", Data: data})
	}
	return ReadOverlays(files, workspace.Surroundings{})
}

func TestPrefixIsKnownOnlyIfOverlaysAgree(t *testing.T) {
	for second, want := range map[string]string{"namePrefix: a-": "a-", "namePrefix: b-": "", "": ""} {
		o := overlaysOf(map[string]string{"a": "namePrefix: a-", "b": second})
		effect := o.EffectsOnAddresses()["base/kafka.yaml"]
		if effect.Affixes.Prefix != want || !effect.Renames {
			t.Errorf("with %q: effect = %+v, want Renames and the prefix %q", second, effect, want)
		}
	}
}

func TestPatchIsNoResource(t *testing.T) {
	o := overlaysOf(map[string]string{"a": "patches: [{path: patch.yaml}]"})
	if got, want := o.PatchOf("./a/patch.yaml"), "a/kustomization.yaml"; got != want {
		t.Errorf("PatchOf = %q, want %q", got, want)
	}
	if patch, base := o.Includes("a/patch.yaml"), o.Includes("./base/kafka.yaml"); patch || !base {
		t.Errorf("Includes = %t for the patch and %t for the base, want false and true", patch, base)
	}
}

func TestMarkNodes(t *testing.T) {
	patch := func(name, container string) string {
		return "patches: [{patch: '{kind: Pod, metadata: {name: " + name + "}, " +
			"spec: {containers: [" + container + "]}}'}]"
	}
	setsRoles := patch("kafka", "{env: [{name: KAFKA_PROCESS_ROLES}]}")
	tests := []struct {
		name     string
		overlays map[string]string
		want     string // the findings that the node's assumption covers
	}{
		{"roles", map[string]string{"a": setsRoles}, "all"},
		{"one overlay keeps the node", map[string]string{"a": setsRoles, "b": ""}, "none"},
		{"another pod", map[string]string{"a": patch("ui", "{command: [a]}")}, "none"},
		{"inert field", map[string]string{"a": patch("kafka", "{imagePullPolicy: Never}")}, "none"},
		{"one key", map[string]string{"a": patch("kafka", "{env: [{name: KAFKA_NUM_PARTITIONS}]}")}, "num.partitions"},
	}
	for _, test := range tests {
		nodes := []deployed.Node{{Name: "Pod/kafka"}}
		drafts := []workspace.Draft{{Result: deployed.Result{File: "base/kafka.yaml", Nodes: nodes}}}
		overlaysOf(test.overlays).MarkNodes(drafts, workspace.SourceLines{})

		got := []string{"none"}
		for _, assumption := range nodes[0].Assumptions {
			got = assumption.Only
			if len(got) == 0 {
				got = []string{"all"}
			}
		}
		if !slices.Contains(got, test.want) {
			t.Errorf("%s: the assumption covers %q, want %q", test.name, got, test.want)
		}
	}
}
