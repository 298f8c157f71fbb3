package fsx

import (
	"fmt"
	"os"
)

// OpenStream opens a pipe or a device that the user specified, such as the shell's
// <(command), and waits for a pipe's writer. Root does not accept a stream of another
// user, who could block it indefinitely.
func OpenStream(name string) (*os.File, error) {
	file, _, err := openFileOrStream(name)
	return file, err
}

// openFileOrStream implements [OpenStream]. It also returns the file system whose
// permissions were used.
func openFileOrStream(name string) (*os.File, OS, error) {
	file, opener, err := OS{}.openAs(name, os.O_RDONLY|noWait, 0)
	if err != nil {
		return nil, opener, err
	}
	if err := prepareStream(file, name); err != nil {
		_ = file.Close() // nothing was read
		return nil, opener, err
	}
	notifyRead(name)
	return file, opener, nil
}

// prepareStream checks the owner of a pipe or device and waits until it can be read. It
// does nothing for other files.
func prepareStream(file *os.File, name string) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if info.Mode().IsRegular() || info.IsDir() {
		return nil
	}

	owner, hasOwner := OwnerOf(info)
	isOwnedByUser := hasOwner && owner != rootID
	if isOwnedByUser && protectsRoot() {
		return notRegular(name, info)
	}
	if err := awaitInput(file); err != nil {
		return fmt.Errorf("cannot wait for input from %s: %w", name, err)
	}
	return nil
}
