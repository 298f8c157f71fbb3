// Package fsx provides the file system operations through which kraftctl writes, and protects
// them against crashes and against other local users.
//
// # Durability
//
// [FS] has the operations that are needed to write files atomically and durably. [OS] is the
// real file system. Tests use testkit/crash, which simulates power failures. A file
// survives those only if it is written in this order:
//
//	create D/x.tmp → write → Sync → Rename to D/x → SyncDir(D)
//
// # Running as root
//
// Kafka's directories usually belong to an unprivileged user, who could plant symbolic links
// in them. When the process runs as root, OS therefore follows only links that root owns.
// It reads through another user's link with that user's permissions, and refuses to write
// through it. [As] returns a file system with the permissions of another user, and [Authority]
// applies the same principle to the paths in a configuration file. [KeepProcessPermissions] turns
// all of this off.
package fsx
