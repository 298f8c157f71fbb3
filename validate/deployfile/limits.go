package deployfile

// This file has the limits for one file. budget.go has those for a whole run.

import "fmt"

// These limits are far above what a real cluster needs. They protect against files that
// expand without bound.
const (
	maxSize           = 1 << 20  // YAML nodes in a document, or bytes in a value, after expansion
	maxAliasedBytes   = 16 << 20 // text that the aliases of a file repeat
	maxDepth          = 64       // length of a chain of "extends" or "include"
	maxNodes          = 2000     // Kafka nodes in a file
	maxVariables      = 1000     // variables or settings of a container
	maxMappings       = 1000     // published ports of a container; more are listed as not checked
	maxNesting        = 256      // variables within the default of a variable
	maxInitContainers = 20       // init containers of a Kafka pod
)

// A LimitError reports a file that may be valid, but is too large to be checked.
type LimitError string

func (e LimitError) Error() string { return string(e) }

func exceeds(format string, limits ...any) error {
	return LimitError("the file exceeds the limit of " + fmt.Sprintf(format, limits...))
}

var (
	errTooManyValues    = exceeds("about a million YAML values") // maxSize, which is compared with an estimate
	errTooLarge         = exceeds("%d values or %d MiB after expanding its YAML aliases", maxSize, maxAliasedBytes>>20)
	errTooManyLevels    = exceeds("10000 levels of nesting") // the limit of the YAML library
	errTooManyNodes     = exceeds("%d Kafka nodes, or %d MiB for their settings", maxNodes, maxGeneratedBytes>>20)
	errTooManyVariables = exceeds("%d variables or settings for one container", maxVariables)
	errTooMuchNesting   = exceeds("%d variables that are nested in each other", maxNesting)

	errTooManyInitContainers = exceeds("%d init containers for one Kafka pod", maxInitContainers)

	errTooMuchSubstitution = exceeds("%d MiB for a value, or %d MiB in total, after substituting variables; "+
		"check for variables that repeat each other", maxSize>>20, maxSubstituted>>20)
)
