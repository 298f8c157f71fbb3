package timeline

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestEditHasNoSecret(t *testing.T) {
	const key = "listener.name.internal.ssl.key.password"
	state := image.New()
	state.Configs[image.Resource{Type: image.BrokerConfig, Name: "1"}] = map[string]string{key: "old password"}

	edit := editOf(&metadata.ConfigRecord{
		ResourceType: image.BrokerConfig,
		ResourceName: "1",
		Name:         key,
		Value:        metadata.NullString{String: "new password", Valid: true},
	}, state)

	if !edit.IsSecret {
		t.Error("IsSecret = false, want true")
	}
	if *edit.Before != "" {
		t.Errorf("Before = %q, want an empty string", *edit.Before)
	}
	if *edit.After != "" {
		t.Errorf("After = %q, want an empty string", *edit.After)
	}
}
