package text

import "fmt"

// ByteSize returns a size such as "512 B" or "1.5 GiB".
func ByteSize(bytes int64) string {
	const (
		kib = 1 << 10
		mib = 1 << 20
		gib = 1 << 30
		tib = 1 << 40
	)
	switch size := float64(bytes); {
	case size < kib:
		return fmt.Sprintf("%d B", bytes)
	case size < mib:
		return fmt.Sprintf("%.1f KiB", size/kib)
	case size < gib:
		return fmt.Sprintf("%.1f MiB", size/mib)
	case size < tib:
		return fmt.Sprintf("%.1f GiB", size/gib)
	default:
		return fmt.Sprintf("%.1f TiB", size/tib)
	}
}
