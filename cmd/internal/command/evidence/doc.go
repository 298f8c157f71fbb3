// Package evidence tests that less evidence never gives a good verdict. It has no other code.
//
// As SQLite does for its I/O errors, the test runs a command once to list its requests and file
// reads, and then again for each of them, which it makes fail. The cluster or the disk has a fault,
// so the command may report the fault or that it cannot tell, but must never pass.
//
// The commands run in bubbles of package synctest, so their timeouts take no real time. No goroutine
// may therefore wait for a mutex that is held during a request; see internal/once. The test runs only
// on Linux, where a process can see its own lock on a log directory.
//
// The test has its own package because it replaces the file system's behavior for the whole process.
package evidence
