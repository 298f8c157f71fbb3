package coordinator_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// The key and the value of an offset commit record from Kafka 4.3.1, in hexadecimal.
const (
	commitKey   = "0001000567726f757000066f726465727300000002"
	commitValue = "0003000000000000002a00000001000000000190a3b4c5d6"
)

func unhex(tb testing.TB, text string) []byte {
	tb.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

func Example() {
	key, err := hex.DecodeString(commitKey)
	if err != nil {
		panic(err)
	}
	value, err := hex.DecodeString(commitValue)
	if err != nil {
		panic(err)
	}

	decoder := coordinator.NewDecoder(coordinator.TopicOf("__consumer_offsets-7"))
	record, err := decoder.Decode(key, value)
	if err != nil {
		panic(err)
	}
	fmt.Println(record.Type.Name, record.Version)
	fmt.Println(string(record.Key))
	fmt.Println(string(record.Value))
	// Output:
	// OffsetCommit 3
	// {"group":"group","topic":"orders","partition":2}
	// {"offset":42,"leaderEpoch":1,"metadata":"","commitTimestamp":1720733451734}
}

func TestDecodeErrors(t *testing.T) {
	tests := map[string]struct {
		key, value string // hexadecimal
		want       string
	}{
		"half a key": {
			key:   commitKey[:20],
			value: commitValue,
			want:  "key of type OffsetCommit: byte 9: needs 2 bytes, only 1 are left",
		},
		"half a value": {
			key:   commitKey,
			value: commitValue[:30],
			want:  "value of type OffsetCommit, version 3: byte 14: needs 2 bytes, only 1 are left",
		},
		"unknown version": {
			key:   commitKey,
			value: "0009",
			want:  "unknown version 9 of record type 1",
		},
		"unknown type": {
			key:   "0063",
			value: "",
			want:  "unknown record type 99",
		},
		"no type": {
			key:   "00",
			value: "",
			want:  "type of the record: byte 0: needs 2 bytes, only 1 are left",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			decoder := coordinator.NewDecoder(coordinator.TopicOf("__consumer_offsets"))
			_, err := decoder.Decode(unhex(t, test.key), unhex(t, test.value))
			if err == nil || err.Error() != test.want {
				t.Errorf("Decode(%s, %s): error = %v, want %q", test.key, test.value, err, test.want)
			}
		})
	}
}

func TestDecodeTombstone(t *testing.T) {
	topic := coordinator.TopicOf("__consumer_offsets")
	key := unhex(t, "0009000567726f7570")
	r, err := coordinator.NewDecoder(topic).Decode(key, nil)
	if err != nil {
		t.Fatalf("Decode(%x, nil): %v", key, err)
	}
	if r.Value != nil {
		t.Errorf("Decode(%x, nil): Value = %s, want nil", key, r.Value)
	}
	if want := `{"groupId":"group"}`; string(r.Key) != want {
		t.Errorf("Decode(%x, nil): Key = %s, want %s", key, r.Key, want)
	}
}

func TestTopicOf(t *testing.T) {
	tests := []struct {
		name string
		dir  string
		want string // empty if dir does not belong to a coordinator's topic
	}{
		{name: "ordinary topic", dir: "orders-3"},
		{name: "metadata log", dir: "__cluster_metadata-0"},
		{name: "copy with a prefix", dir: "/tmp/node-1__transaction_state-49", want: "__transaction_state"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got string
			if topic := coordinator.TopicOf(test.dir); topic != nil {
				got = topic.Name
			}
			if got != test.want {
				t.Errorf("TopicOf(%q) = %q, want %q", test.dir, got, test.want)
			}
		})
	}
}

// FuzzDecode verifies that any input yields either valid JSON or an error.
func FuzzDecode(f *testing.F) {
	// A record of type 5, which describes a member of a consumer group.
	const (
		memberKey   = "0005000567726f757000016d"
		memberValue = "00000000026300026801000000ea6000010a00000bb80102700101"
	)
	// The value of a record without a key: frame version 1, type 0, version 0, no fields.
	const framedValue = "010000"

	// The last argument is an index into coordinator.Topics.
	f.Add(unhex(f, commitKey), unhex(f, commitValue), uint8(0))
	f.Add(unhex(f, memberKey), unhex(f, memberValue), uint8(0))
	f.Add([]byte{}, unhex(f, framedValue), uint8(2))

	topics := coordinator.Topics()
	f.Fuzz(func(t *testing.T, key, value []byte, topicIndex uint8) {
		topic := topics[int(topicIndex)%len(topics)]
		r, err := coordinator.NewDecoder(topic).Decode(key, value)
		if err != nil {
			return
		}

		for _, object := range [][]byte{r.Key, r.Value} {
			if object != nil && !json.Valid(object) {
				t.Errorf("Decode(%x, %x) produced invalid JSON: %s", key, value, object)
			}
		}
	})
}
