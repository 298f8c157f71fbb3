// Package sampling selects the rows of a long table that "make test" runs. "make conformance-all"
// runs every row.
//
// The flag -short cannot do this, because rapid would also run only a fifth of its cases.
package sampling

import "os"

// FullSuiteEnv is the environment variable that enables every test and every table row.
const FullSuiteEnv = "KRAFTCTL_CONFORMANCE_ALL"

// IsFullSuite reports whether every row runs.
func IsFullSuite() bool {
	return os.Getenv(FullSuiteEnv) != "" //nolint:forbidigo // only tests use this package
}

// Includes reports whether to run the row with the given index, if the sample has one row in each interval.
func Includes(index, interval int) bool {
	return IsFullSuite() || index%interval == 0
}

// Repetitions returns how often to repeat a random trial that the full suite repeats count times.
func Repetitions(count int) int {
	const interval = 3
	if IsFullSuite() {
		return count
	}
	return (count + interval - 1) / interval
}
