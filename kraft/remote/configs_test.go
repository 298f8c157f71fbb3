package remote

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestKeysOfAnImageAreNotEdits(t *testing.T) {
	running := map[string]BrokerConfig{
		"num.io.threads":        {InFile: true},
		"ssl.key.credentials":   {InFile: true},
		"ssl.keystore.filename": {InFile: true},
	}
	tests := []struct {
		fromVariables bool
		want          []string
	}{
		{fromVariables: true, want: []string{"num.io.threads"}},
		{fromVariables: false, want: []string{"num.io.threads", "ssl.key.credentials", "ssl.keystore.filename"}},
	}
	for _, test := range tests {
		options := config.Options{Release: release.Newest(), FromVariables: test.fromVariables}
		edited, _ := CompareConfigs(config.Check([]byte("node.id=1"), options).Node, running)

		got := sliceutil.Map(edited, func(d Difference) string { return d.Key })
		if !slices.Equal(got, test.want) {
			t.Errorf("FromVariables %t: edited keys are %v, want %v", test.fromVariables, got, test.want)
		}
	}
}
