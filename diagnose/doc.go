// Package diagnose has no code. The packages below it turn facts into findings, and perform no I/O.
//
//   - start predicts what happens when nodes start, for ensure and preflight.
//   - health finds what is wrong now, for doctor.
//   - status summarizes a running cluster. It shares only the checks of the verdict with health.
//   - migration examines a migration from ZooKeeper.
//   - impact predicts what is lost while nodes are down.
//   - check is the framework. The packages below it have what several checks share.
package diagnose
