package script

import (
	"errors"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
	"github.com/kraftctl/kraftctl/validate/deployfile/limits"
	"github.com/kraftctl/kraftctl/validate/deployfile/shell"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

func newDraft() *workspace.Draft {
	return &workspace.New(workspace.Surroundings{}).NewDrafts([]workspace.File{{Name: "a.yaml"}})[0]
}

// noConfigMaps is a pod that mounts no ConfigMap.
type noConfigMaps struct{ container.PodLookups }

func (noConfigMaps) ConfigMapFile(string) *yamltree.Node { return nil }

// podContainer returns a container that runs a script, and mounts the volume "shared" at dir.
func podContainer(script, dir string, initContainers ...*container.Container) *container.Container {
	var steps []container.InitContainer
	for _, c := range initContainers {
		steps = append(steps, container.InitContainer{Read: func() *container.Container { return c }})
	}
	return &container.Container{
		Command: []string{"sh", "-c", script},
		Env:     keyval.Settings{{Name: "ID", Value: "7"}, {Name: "SECRET", WhyUnknown: "a Secret"}},
		Mounts:  []container.Mount{{VolumeName: "shared", Target: dir}},
		Pod: &container.Pod{
			PodLookups:     noConfigMaps{},
			InitContainers: func() []container.InitContainer { return steps },
		},
	}
}

func TestInterpretKeepsReasonsForUnknownValues(t *testing.T) {
	tests := []struct{ word, want, wantUnknown string }{
		{word: "$ID", want: "7"},
		{word: "$(ID)", want: "7"},
		{word: "$SECRET", wantUnknown: "a Secret"},
		{word: "$(OTHER)", wantUnknown: "the value uses a variable that is not defined in the given files"},
		{word: "$HOSTNAME", wantUnknown: "the value is the name of the running container"},
	}
	for _, test := range tests {
		cmd := Interpret(podContainer(`kafka-server-start.sh "`+test.word+`"`, "/a"), newDraft(), IsServerStart)
		if len(cmd.Starts) != 1 {
			t.Fatalf("%s: got %d starts and the error %v, want 1 start", test.word, len(cmd.Starts), cmd.Err)
		}
		if got, unknown := cmd.Decode(cmd.Starts[0].Args[1]); got != test.want || unknown != test.wantUnknown {
			t.Errorf("%s = %q, %q; want %q, %q", test.word, got, unknown, test.want, test.wantUnknown)
		}
		if cmd.HasRunInitContainers() {
			t.Errorf("%s: the init containers ran, although the command reads no file", test.word)
		}
	}
}

func TestInitContainersPrepareFiles(t *testing.T) {
	writer := podContainer("echo node.id=$ID > /out/server.properties", "/out")
	opaque := podContainer("", "/other")
	opaque.Command = nil // the image's own command may change any file in the volume
	tests := []struct {
		name           string
		initContainers []*container.Container
		want           string
	}{
		{"written last", []*container.Container{opaque, writer}, "node.id=7\n"},
		{"changed later", []*container.Container{writer, opaque}, ""},
		{"too many", slices.Repeat([]*container.Container{writer}, limits.MaxInitContainers+1), ""},
	}
	for _, test := range tests {
		c := podContainer("true", "/config", test.initContainers...)
		got, found := ReadContainerFile(c, Interpret(c, newDraft(), IsServerStart), "/config/server.properties")
		if got != test.want || found != (test.want != "") {
			t.Errorf("%s: content = %q, found = %t; want %q", test.name, got, found, test.want)
		}
	}
}

func TestWorkIsLimitedForWholeFile(t *testing.T) {
	r := newDraft()
	r.ScriptWork = MaxWork + 1
	cmd := Interpret(podContainer("kafka-server-start.sh a", "/a"), r, IsServerStart)
	if !errors.Is(cmd.Err, shell.ErrTooComplex) {
		t.Errorf("error = %v, want %v", cmd.Err, shell.ErrTooComplex)
	}
}
