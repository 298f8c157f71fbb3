package kafka

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// answerProbe answers as a replica with the given leader epochs and end offset does.
func answerProbe(request *kmsg.FetchRequest, epochs []metalog.EpochStart, end int64) *kmsg.FetchResponse {
	guess := request.Topics[0].Partitions[0].LastFetchedEpoch
	answer := kmsg.NewFetchResponseTopicPartition()
	answer.DivergingEpoch.Epoch = guess
	answer.DivergingEpoch.EndOffset = end
	for _, epoch := range epochs {
		if epoch.Epoch > guess {
			answer.DivergingEpoch.EndOffset = epoch.Offset
			break
		}
		answer.DivergingEpoch.Epoch = epoch.Epoch
	}
	if len(epochs) == 0 || guess > epochs[len(epochs)-1].Epoch {
		answer.ErrorCode = kerr.OffsetOutOfRange.Code
	}
	topic := kmsg.FetchResponseTopic{Partitions: []kmsg.FetchResponseTopicPartition{answer}}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}
}

func TestEpochSearchFindsEpochOfLastRecord(t *testing.T) {
	const endOffset, unknown = 100, -1
	tests := map[int32][]metalog.EpochStart{
		unknown: nil,
		0:       {{Epoch: 0}},
		7:       {{Epoch: 2}, {Epoch: 7, Offset: 50}, {Epoch: 10, Offset: endOffset}},
		20:      {{Epoch: 3}, {Epoch: 20, Offset: 99}},
	}
	for want, epochs := range tests {
		ends := map[metadata.TopicPartition]metalog.OffsetAndEpoch{{}: {Epoch: unknown}}
		pending := []*epochSearch{{endOffset: endOffset, high: 20}}
		for len(pending) > 0 {
			pending = narrowSearches(pending, answerProbe(newEpochProbe(pending), epochs, endOffset), ends)
		}
		if got := ends[metadata.TopicPartition{}].Epoch; got != want {
			t.Errorf("the search in %v found epoch %d, want %d", epochs, got, want)
		}
	}
}
