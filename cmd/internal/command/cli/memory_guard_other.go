//go:build !linux

package cli

// resourceCeilings returns nothing, because macOS and Windows do not limit mapped memory with ulimit.
func resourceCeilings() []memoryCeiling { return nil }
