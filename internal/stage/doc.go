// Package stage creates files and directories atomically, so that a power failure, a full
// disk or an interrupt never leaves a partial result that looks complete. All changes that
// kraftctl makes to a user's files go through this package.
//
// [Make] fills a directory. The last file of the directory, usually meta.properties, makes
// it usable, and its temporary name is the marker of an unfinished directory:
//
//  1. Create and lock DIR.
//  2. Write the marker, DIR/meta.properties.kraftctl-part.
//  3. Write, verify and sync every other file as DIR/NAME.kraftctl-part.
//  4. Write the reports next to DIR.
//  5. Rename the other files and sync their directories.
//  6. Rename the marker to DIR/meta.properties.
//
// An error or an interrupt rolls these steps back. After a power failure, DIR is
// unchanged, unfinished or complete, and the same command completes an unfinished DIR.
//
// [NewFile] creates a single file in a similar way. [Replace] and [InstallProgram] replace
// a file, and [Swap] replaces a subdirectory of a log directory.
//
// Make and NewFile overwrite only the leftovers of an interrupted run and files that have
// [File.Replace] set. A symbolic link at the end of a path is never followed.
package stage
