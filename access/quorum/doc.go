// Package quorum inspects and changes the controller quorum of a running KRaft cluster.
//
// This package is not part of the API. It serves only the commands of kraftctl, and its errors
// name their flags.
//
// The voters of a quorum elect a leader, which writes the metadata log. Brokers and
// controllers that are not voters replicate the log as observers. A static quorum has its
// voters in controller.quorum.voters. A dynamic quorum (KIP-853) stores them in the log and
// identifies each by its node ID and the directory ID of its disk.
//
// Only the leader knows how far each replica has progressed, so most operations start from
// the [Status] that [Describe] obtains from the leader:
//
//   - [Probe] connects to the voters, and [Assess] turns the results into findings.
//   - [CheckListener] reports whether a broker or controller is ready.
//   - [Join], [Leave] and [MakeDynamic] change the quorum. They are idempotent.
//
// Before there is a leader, [Peers] and [Newcomer.Decide] determine whether an unformatted
// controller must bootstrap a cluster or join one.
package quorum
