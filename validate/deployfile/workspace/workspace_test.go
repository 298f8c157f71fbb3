package workspace

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
)

func newDraft(name, text string) (*Workspace, *Draft) {
	w := New(Surroundings{})
	return w, &w.NewDrafts([]File{{Name: name, Data: []byte(text)}})[0]
}

func TestParseFileTellsTemplateFromError(t *testing.T) {
	tests := []struct {
		name, text            string
		wantTemplate, wantErr bool
	}{
		{name: "a.yaml", text: "a: '{{ x }}'\n"},
		{name: "a.yaml", text: "a: {{ x }}\n", wantTemplate: true},
		{name: "a.yaml", text: "a: [${X}]\n", wantTemplate: true},
		{name: "compose.yaml", text: "services: [${X}]\n", wantErr: true},
		{name: "a.yaml", text: "a: [\n", wantErr: true},
	}
	for _, test := range tests {
		w, r := newDraft(test.name, test.text)
		w.ParseFile(r)
		if r.Template != test.wantTemplate || (r.Err != nil) != test.wantErr {
			t.Errorf("%+v: Template = %t, Err = %v", test, r.Template, r.Err)
		}
	}
}

func TestUnknownHostIsMadeUp(t *testing.T) {
	tests := []struct{ format, want, wantUnknown string }{
		{format: "A://%s:9092", want: "A://pod-ip:9092"},
		{format: "1@%s:9093", want: "1@pod-ip:9093"},
		{format: "A://host:%s", want: "A://host:", wantUnknown: "running"},
	}
	for _, test := range tests {
		_, r := newDraft("a.yaml", "")
		var s Substitutions
		marked := fmt.Sprintf(test.format, s.Add(keyval.Setting{Name: "POD_IP", WhyUnknown: "running"}))
		got, unknown := s.Apply(r, marked)
		if got != test.want || unknown != test.wantUnknown {
			t.Errorf("Apply(%q) = %q, %q; want %q, %q", test.format, got, unknown, test.want, test.wantUnknown)
		}
		if isMadeUp := unknown == ""; r.IsKnownName("pod-ip") == isMadeUp {
			t.Errorf("after Apply(%q), IsKnownName = %t, want %t", test.format, isMadeUp, !isMadeUp)
		}
	}
}

func TestPlaceOfFindsWholeWord(t *testing.T) {
	w, r := newDraft("a.yaml", "file: |\n  advertised.listeners=a\n  listeners=b\n")
	w.ParseFile(r)
	sources := r.Documents()[0].List("file")
	for word, want := range map[string]int{"advertised.listeners=": 2, "listeners=": 3, "node.id=": 99} {
		if got := w.Lines.PlaceOf(word, sources, finding.Place{Line: 99}).Line; got != want {
			t.Errorf("PlaceOf(%q) is on line %d, want %d", word, got, want)
		}
	}
}
