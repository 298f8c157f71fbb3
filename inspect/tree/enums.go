package tree

import (
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// ConfigTypes are the names that resource types have in paths such as /configs/topic.
// Callers must not modify the map.
var ConfigTypes = map[int8]string{
	image.TopicConfig:         "topic",
	image.BrokerConfig:        "broker",
	image.BrokerLoggerConfig:  "broker-logger",
	image.ClientMetricsConfig: "client-metrics",
	image.GroupConfig:         "group",
}

// CompareEnumNames compares a and b by their positions in an enumeration such as
// [image.Operations]. A name that is not in the enumeration sorts first.
func CompareEnumNames(names []string, a, b string) int {
	return slices.Index(names, a) - slices.Index(names, b)
}

// NameOrNumber returns names[number], or the number in decimal if it has no name.
func NameOrNumber(names map[int8]string, number int8) string {
	if name, ok := names[number]; ok {
		return name
	}
	return strconv.Itoa(int(number))
}
