package export_test

import (
	"fmt"
	"io"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/export"
)

// tenantImage returns an image with count topics, each with configurations and an ACL.
func tenantImage(count int) *image.Image {
	img := image.New()
	for i := range count {
		id := metadata.UUID{byte(i), byte(i >> 8), 1}
		name := fmt.Sprintf("orders-%d", i)
		img.Topics.Put(id, name, []image.Partition{{Replicas: []int32{1, 2, 3}}})
		img.Configs[image.Resource{Type: image.TopicConfig, Name: name}] = map[string]string{
			"cleanup.policy": "compact,delete",
			"retention.ms":   "3600000",
		}
		img.ACLs[id] = &image.ACL{
			ID:           id,
			ResourceType: "TOPIC",
			PatternType:  "LITERAL",
			ResourceName: name,
			Principal:    fmt.Sprintf("User:tenant-%d", i),
			Host:         "*",
			Operation:    "READ",
			Permission:   "ALLOW",
		}
	}
	return img
}

func TestAllocationsPerTopicAndACL(t *testing.T) {
	const count = 1000
	img := tenantImage(count)
	options := export.Options{
		Kinds:   []export.Kind{export.KindTopic, export.KindConfig, export.KindACL},
		Release: release.Newest(),
	}
	writeCommands := func(out io.Writer, img *image.Image, options export.Options) error {
		_, err := export.WriteCommands(out, img, options)
		return err
	}

	for _, test := range []struct {
		format string
		write  func(io.Writer, *image.Image, export.Options) error
		limit  float64
	}{
		{format: "yaml", write: export.WriteYAML, limit: 16},
		{format: "json", write: export.WriteJSON, limit: 16},
		{format: "commands", write: writeCommands, limit: 60},
	} {
		allocs := testing.AllocsPerRun(3, func() {
			if err := test.write(io.Discard, img, options); err != nil {
				t.Fatal(err)
			}
		})
		if got := allocs / count; got > test.limit {
			t.Errorf("%s: %.1f allocations for a topic and its ACL, want at most %v", test.format, got, test.limit)
		}
	}
}
