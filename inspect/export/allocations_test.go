package export_test

import (
	"fmt"
	"io"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/export"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// tenantImage returns an image with count topics, each with configurations and an ACL.
func tenantImage(count int) *image.Image {
	img := image.New()
	for i := range count {
		id := sequentialID(uint64(i) + 1)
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

	// The limits are allocations for one topic and its ACL. YAML is left to its library.
	limitByForm := map[string]float64{"json": 16, "commands": 60}
	for form, limit := range limitByForm {
		t.Run(form, func(t *testing.T) {
			write := writers[form]
			allocs := testing.AllocsPerRun(3, func() {
				if err := write(io.Discard, img, options); err != nil {
					t.Fatal(err)
				}
			})
			if got := allocs / count; got > limit {
				t.Errorf("got %.1f allocations for a topic and its ACL, want at most %v", got, limit)
			}
		})
	}
}
