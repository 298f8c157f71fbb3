package shell

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file implements the at command, which Kafka's shell does not have.

// joinTimes joins each date with the time of day that follows it, so that a time from Kafka's
// server log, such as [2026-01-31 13:00:00,261], needs no quotes.
func joinTimes(words []string) []string {
	var joined []string
	followsDate := false
	for _, word := range words {
		isTimeOfDay := strings.Contains(word, ":") && !strings.ContainsAny(word, "T/")
		if followsDate && isTimeOfDay {
			joined[len(joined)-1] += " " + word
		} else {
			joined = append(joined, word)
		}

		_, err := time.Parse(time.DateOnly, strings.TrimPrefix(word, "["))
		followsDate = err == nil
	}
	return joined
}

// at switches to the given point in the log, or to the end of the log.
func (s *Session) at(args []string) error {
	point := ""
	if len(args) > 0 {
		point = args[0]
	}
	if err := s.Open(point); err != nil {
		return err
	}
	last := s.current.Provenance
	fmt.Fprintf(s.out, "offset %d, epoch %d, %s\n", last.Offset, last.Epoch, text.FormatTime(last.Timestamp))
	return nil
}
