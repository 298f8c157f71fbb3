//go:build unix

package fsx

import "golang.org/x/sys/unix"

// TryReadSmall reads a regular file that fits into buffer, with four system calls and without
// the cost of an [os.File]. It is meant for scanning very many files.
//
// It reports false for anything unusual, such as an error, a symbolic link in the path or a
// larger file. The caller must then use [OS.Open], which handles and explains those cases.
func (o OS) TryReadSmall(name string, buffer []byte) (content []byte, ok bool) {
	if o.worker != nil {
		return nil, false // only Open can switch to another user's permissions
	}
	if injectedFault("open", name) != nil {
		return nil, false
	}
	fd, ok := openDirect(name, unix.O_RDONLY|noWait, 0)
	if !ok {
		return nil, false
	}
	defer unix.Close(fd)

	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return nil, false
	}
	isRegular := stat.Mode&unix.S_IFMT == unix.S_IFREG
	fits := stat.Size < int64(len(buffer)) // a spare byte reveals a file that has grown
	if !isRegular || !fits {
		return nil, false
	}

	notifyRead(name)
	n, err := unix.Read(fd, buffer)
	if err != nil || int64(n) != stat.Size {
		return nil, false // the file has changed, or is a virtual file without a size
	}
	return buffer[:n], true
}

// TryReadSmall is like [OS.TryReadSmall]. That method rejects symbolic links, so a lexical
// check of the name is sufficient.
func (c *Confined) TryReadSmall(name string, buffer []byte) (content []byte, ok bool) {
	if _, _, ok := c.locate(c.absolute(name)); !ok {
		return nil, false
	}
	return OS{}.TryReadSmall(name, buffer)
}
