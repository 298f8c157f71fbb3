// Package validate is the linter for KRaft configurations. It checks each node's configuration as Kafka
// would, and then compares the nodes of each cluster.
//
// # Stages
//
// The caller gets the sources from [find.Sources]. [Check] runs the remaining stages:
//
//  1. It parses each source into a [model.Node], and applies the rules about one node ([rules.CheckNode]).
//  2. It divides the nodes into clusters ([group.Clusters]), and applies the rules about each cluster
//     ([rules.CheckCluster]).
//  3. If there is a previous version, it reviews the change ([changes.Review]).
//  4. It builds the [Report]: it softens the findings that rest on an assumption, hides secrets, and
//     applies the project's [Settings] and ignore comments.
//
// Each finding has a file, a line and a column. A finding about a disagreement also has the location in
// the other node. The package prints nothing.
//
// # One finding for each mistake
//
// A wrong value often violates several rules. [Check] looks for values that differ from those of
// a node's peers, applies the rules again with the peers' value, and merges the findings that
// disappear into one finding at that value. A rule therefore need not know which other rules
// report the same mistake.
package validate
