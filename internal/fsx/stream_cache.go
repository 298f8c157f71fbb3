package fsx

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// IsDescriptor reports whether name refers to an open file of this process, as /dev/stdin and the
// result of the shell's <(command) do. Such a name means something else to any other command.
func IsDescriptor(name string) bool {
	return name == "/dev/stdin" || strings.HasPrefix(name, "/dev/fd/") || strings.HasPrefix(name, "/proc/self/fd/")
}

// IsSingleUse reports whether name is a pipe or a descriptor, which may have no content left after
// it has been read once.
func IsSingleUse(name string) bool {
	if IsDescriptor(name) {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && info.Mode()&fs.ModeNamedPipe != 0
}

// A StreamCache reads settings and secrets, and keeps the content of the files for which
// [IsSingleUse] is true. It reads any other file again on each call, so that a command that runs for
// a long time uses a rotated token or certificate.
//
// The zero value is ready to use, and is safe for concurrent use.
type StreamCache struct {
	streams sync.Map // maps a name to a func() (streamContent, error) from sync.OnceValues
}

type streamContent struct {
	data      []byte
	authority Authority
}

// ReadConfig is like [ReadConfigOrStream].
func (c *StreamCache) ReadConfig(name string) ([]byte, Authority, error) {
	read := func() ([]byte, Authority, error) { return ReadConfigOrStream(name) }
	if !c.isStream(name) {
		return read()
	}
	return c.readOnce(filepath.Clean(name), read)
}

// ReadInput is like [ReadConfigInput]. All calls must pass the same input.
func (c *StreamCache) ReadInput(in io.Reader, name string) ([]byte, Authority, error) {
	const inputKey = "" // not the name of any file
	return c.readOnce(inputKey, func() ([]byte, Authority, error) { return ReadConfigInput(in, name) })
}

// ReferenceReader returns a function like [Authority.ReadFile] that also accepts pipes, unless
// authority is restricted. Another user must not be able to block root, or to obtain root's input.
func (c *StreamCache) ReferenceReader(authority Authority) func(name string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		if authority.Restricted() || !c.isStream(name) {
			return authority.ReadFile(name)
		}
		data, _, err := c.ReadConfig(name)
		return data, err
	}
}

// isStream is like [IsSingleUse], but remains true for a named pipe that its writer has removed.
func (c *StreamCache) isStream(name string) bool {
	_, wasRead := c.streams.Load(filepath.Clean(name))
	return wasRead || IsSingleUse(name)
}

// readOnce returns the result of the first read for key. That includes an error, because a second
// attempt would find only the rest of the stream.
func (c *StreamCache) readOnce(key string, read func() ([]byte, Authority, error)) ([]byte, Authority, error) {
	entry, _ := c.streams.LoadOrStore(key, sync.OnceValues(func() (streamContent, error) {
		data, authority, err := read()
		return streamContent{data: data, authority: authority}, err
	}))
	content, err := entry.(func() (streamContent, error))()
	return slices.Clone(content.data), content.authority, err
}
