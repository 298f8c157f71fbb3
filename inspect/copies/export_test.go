package copies

// SetFewPrints sets how many prints a run has before batches share them, and returns what sets it back.
func SetFewPrints(n int) (restore func()) {
	old := fewPrints
	fewPrints = n
	return func() { fewPrints = old }
}
