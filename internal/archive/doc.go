// Package archive reads and writes the file format of backups: a zstd-compressed tar
// file whose last entry is a manifest.
//
// A backup has the following entries:
//
//	meta.properties
//	bootstrap.checkpoint
//	__cluster_metadata-0/00000000000000000000.log
//	...
//	kraftctl-facts.json
//	kraftctl-replicas.bin
//	kraftctl-manifest.json
//
// The [Manifest] lists the SHA-256 checksum of every other file, and has a digest of its
// own content. The digest therefore identifies the content of the entire archive, and an
// operator who recorded it elsewhere can prove that an archive is unmodified.
//
// [Write] creates an archive, and [Read] verifies and opens one. Verification does not
// depend on how the files were packed, so an archive remains valid after it has been
// unpacked and repacked with the standard tar and zstd tools.
package archive
