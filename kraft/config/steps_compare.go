package config

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file builds the steps that compare the integer values of two keys.

// boundsSteps returns the steps that require PREFIX.NAME to be between PREFIX.min.NAME
// and PREFIX.max.NAME.
func boundsSteps(releases release.Range, prefix, name string) []step {
	key := prefix + "." + name
	minKey := prefix + ".min." + name
	maxKey := prefix + ".max." + name
	return []step{
		compareStep(releases, maxKey, atLeast, minKey),
		compareStep(releases, key, atLeast, minKey),
		compareStep(releases, key, atMost, maxKey),
	}
}

// compareStep returns a step that compares the integer values of two keys and reports a
// violation as "LEFT must be less than RIGHT" or in the corresponding words for op.
func compareStep(releases release.Range, leftKey string, op comparison, rightKey string) step {
	run := func(c *checker) {
		if !op.holds(c.integer(leftKey), c.integer(rightKey)) {
			message := fmt.Sprintf("%s must be %s %s", leftKey, op.words(c.Release), rightKey)
			c.failComparison(leftKey, rightKey, message)
		}
	}
	return step{releases: releases, needs: []string{leftKey, rightKey}, run: run}
}

// failComparison reports that the integer values of two keys conflict.
func (c *checker) failComparison(leftKey, rightKey, message string) {
	hint := fmt.Sprintf("change either %s (currently %d) or %s (currently %d)",
		leftKey, c.integer(leftKey), rightKey, c.integer(rightKey))
	c.fail(c.firstSetKey(leftKey, rightKey), message, hint)
}

// A comparison is a required relation between two numbers.
type comparison int

const (
	lessThan comparison = iota
	atMost
	atLeast
)

// holds reports whether left and right satisfy the comparison.
func (op comparison) holds(left, right int64) bool {
	switch op {
	case atLeast:
		return left >= right
	case atMost:
		return left <= right
	default:
		return left < right
	}
}

// words returns the comparison as the given Kafka version words it in error messages.
func (op comparison) words(version release.Release) string {
	orEqual := " or equal to"
	if version <= release.V3_9 {
		orEqual = " or equals to"
	}

	switch op {
	case atLeast:
		return "greater than" + orEqual
	case atMost:
		return "less than" + orEqual
	default:
		return "less than"
	}
}
