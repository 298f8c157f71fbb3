// Package formatting implements the commands that the help lists under "Format": random-uuid, format
// and info. It also has version-mapping and feature-dependencies.
//
// The format command turns its flags into a [format.Request], obtains a [format.Plan] for it,
// lets a [Guard] check it against the running cluster, and applies or prints the plan. The ensure
// command shares those flags; see [Options].
//
// [RegisterRequest] and [Lookup] are also used by the drop-in replacement for kafka-storage.
package formatting
