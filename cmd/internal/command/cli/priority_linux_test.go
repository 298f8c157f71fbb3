package cli

import "testing"

func TestLowerPriority(t *testing.T) {
	lowerPriority()

	const callingThread = 0
	nice, err := niceValue(callingThread)
	if err != nil {
		t.Fatalf("cannot read the nice value: %v", err)
	}
	if nice < lowNice {
		t.Errorf("nice value after lowerPriority() = %d, want at least %d", nice, lowNice)
	}
}
