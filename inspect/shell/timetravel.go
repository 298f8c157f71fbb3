package shell

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file implements the commands that show other points in the log. Kafka's shell does not
// have them.

// diffUsage describes the arguments of diff. A point is an offset or a time in the log.
const diffUsage = "POINT [POINT] [PATH]"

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
	if err := s.Open(optionalArgument(args)); err != nil {
		return err
	}
	fmt.Fprintln(s.out, describePosition(s.current))
	return nil
}

// diff compares the state at one point with the state at a second point, which defaults to the
// current state. It covers the working directory, unless the last argument is an absolute path.
func (s *Session) diff(args []string) error {
	path := s.Dir
	points := args
	if last := args[len(args)-1]; strings.HasPrefix(last, "/") {
		path = s.absolute(last)
		points = args[:len(args)-1]
	}
	if len(points) == 0 {
		return fmt.Errorf("diff: missing offset or time; usage: diff %s", diffUsage)
	}

	from, err := s.State(points[0])
	if err != nil {
		return err
	}
	to := s.current
	if len(points) > 1 {
		to, err = s.State(points[1])
		if err != nil {
			return err
		}
	}

	changes := tree.Between(from, to, path)
	_, err = (*tree.Writer)(s.changeWriter()).Difference(describePosition(from), describePosition(to), changes)
	return err
}

// log prints every change to the given path, or to the working directory.
func (s *Session) log(args []string) error {
	path := s.absolute(optionalArgument(args))

	hasChanges := false
	err := s.History(path, func(change *history.Change) error {
		hasChanges = true
		return s.changeWriter().Text(change)
	})
	if err != nil {
		return err
	}

	if !hasChanges {
		fmt.Fprintf(s.out, "log: %s: no changes found\n", s.escape(path))
	}
	return nil
}

// changeWriter returns a writer that prints changes with the session's settings.
func (s *Session) changeWriter() *history.Writer {
	return &history.Writer{Out: s.out, ShowSecrets: s.ShowSecrets, Colored: s.Colored, Verbose: s.Verbose}
}

// describePosition returns the offset, epoch and time of the last record in a state.
func describePosition(state *image.Image) string {
	position := state.Provenance
	return fmt.Sprintf("offset %d, epoch %d, %s", position.Offset, position.Epoch, text.FormatTime(position.Timestamp))
}

// optionalArgument returns the first argument, or "" if there is none.
func optionalArgument(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}
