package command_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/zstd"
)

// needsZstdFallback reports whether the test binary must act as the zstd program.
// Several scripts run zstd directly or through "tar --zstd", but "make test" must not
// require it. The real program is preferred because it also checks interoperability.
func needsZstdFallback() bool {
	// In a process that was started as zstd, the search would find the fallback itself.
	if filepath.Base(os.Args[0]) == "zstd" {
		return true
	}
	_, err := exec.LookPath("zstd")
	return err != nil
}

// zstdFallback compresses stdin to stdout, or decompresses it if -d is passed.
func zstdFallback() {
	filter := compressZstd
	if slices.Contains(os.Args[1:], "-d") {
		filter = decompressZstd
	}
	if err := filter(os.Stdout, os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "zstd:", err)
		os.Exit(1)
	}
}

func compressZstd(out io.Writer, in io.Reader) error {
	encoder, err := zstd.NewWriter(out)
	if err != nil {
		return err
	}
	if _, err := io.Copy(encoder, in); err != nil {
		return err
	}
	return encoder.Close()
}

func decompressZstd(out io.Writer, in io.Reader) error {
	decoder, err := zstd.NewReader(in)
	if err != nil {
		return err
	}
	defer decoder.Close()

	_, err = io.Copy(out, decoder)
	return err
}
