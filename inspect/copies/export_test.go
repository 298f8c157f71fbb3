package copies

// SetFingerprintLimit sets how many fingerprints a run can have before batches share them.
// It returns a function that restores the previous limit.
func SetFingerprintLimit(n int) (restore func()) {
	old := fingerprintLimit
	fingerprintLimit = n
	return func() { fingerprintLimit = old }
}
