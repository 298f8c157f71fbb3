// This file multiplies the topics of a scenario, so that a test can compare small and large clusters.

package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// CopyPrefix returns the text that precedes the names of the topics in their nth copy.
func CopyPrefix(n int) string { return fmt.Sprintf("copy%03dx", n) }

// scaler copies every entry of the expanded facts that names a topic or one of its partitions.
type scaler struct {
	topics *regexp.Regexp
	factor int
}

// multiplyTopics returns facts in which each topic exists factor times, with the same partitions,
// replicas and faults. Kafka's internal topics exist only once.
func multiplyTopics(cluster object, factor int) object {
	names := map[string]bool{}
	collectTopics(cluster, names)
	if len(names) == 0 {
		return cluster
	}

	pattern := `\b(?:` + strings.Join(slices.Sorted(maps.Keys(names)), "|") + `)\b`
	return scaler{topics: regexp.MustCompile(pattern), factor: factor}.scale(cluster).(object)
}

// collectTopics adds the quoted names of the topics in the metadata and on the disks to names.
func collectTopics(value any, names map[string]bool) {
	switch value := value.(type) {
	case object:
		topics, _ := value["topics"].(object)
		found := slices.Collect(maps.Keys(topics))
		if topic, ok := value["topic"].(string); ok && value["topicId"] != nil {
			found = append(found, topic)
		}
		for _, name := range found {
			if !strings.HasPrefix(name, "__") {
				names[regexp.QuoteMeta(name)] = true
			}
		}
		for _, element := range value {
			collectTopics(element, names)
		}
	case []any:
		for _, element := range value {
			collectTopics(element, names)
		}
	}
}

func (s scaler) scale(value any) any {
	switch value := value.(type) {
	case object:
		scaled := object{}
		for key, element := range value {
			if !s.topics.MatchString(key) {
				scaled[key] = s.scale(element)
				continue
			}
			for n := range s.factor {
				name := s.rename(key, n).(string)
				scaled[name] = s.rename(element, n)

				// A scenario may omit the ID of one topic, but its copies need different IDs.
				if topic, _ := scaled[name].(object); topic["partitions"] != nil && topic["id"] == nil {
					topic["id"] = "$" + name
				}
			}
		}
		return scaled
	case []any:
		scaled := sliceutil.Map(sliceutil.Reject(value, s.namesTopic), s.scale)
		originals := sliceutil.Filter(value, s.namesTopic)
		for n := range s.factor {
			for _, element := range originals {
				scaled = append(scaled, s.rename(element, n))
			}
		}
		slices.SortStableFunc(scaled, func(a, b any) int { return strings.Compare(partitionOf(a), partitionOf(b)) })
		return scaled
	}
	return value
}

// partitionOf returns the name by which a replica must be sorted, or "" for any other value.
func partitionOf(element any) string {
	fields, _ := element.(object)
	name, _ := fields["topicPartition"].(string)
	return name
}

// namesTopic reports whether the element of a list is about a topic, like a replica or a bad file.
func (s scaler) namesTopic(element any) bool {
	if fields, ok := element.(object); ok {
		return slices.ContainsFunc([]any{fields["topic"], fields["topicPartition"]}, s.namesTopic)
	}
	name, _ := element.(string)
	return s.topics.MatchString(name)
}

// rename returns the nth copy of a value.
func (s scaler) rename(value any, n int) any {
	switch value := value.(type) {
	case object:
		renamed := object{}
		for key, element := range value {
			renamed[s.rename(key, n).(string)] = s.rename(element, n)

			// An ID such as $recreated must differ between the copies, although it names no topic.
			id, _ := element.(string)
			isID := (key == "id" || key == "topicId") && id != "" && id != clusterid.Zero.String()
			if isID && !s.topics.MatchString(id) {
				renamed[key] = "$" + CopyPrefix(n) + strings.TrimPrefix(id, "$")
			}
		}
		return renamed
	case []any:
		var renamed []any
		for _, element := range value {
			renamed = append(renamed, s.rename(element, n))
		}
		return renamed
	case string:
		return s.topics.ReplaceAllString(value, CopyPrefix(n)+"${0}")
	}
	return value
}
