package cli

import "testing"

func TestLowerPriority(t *testing.T) {
	lowerPriority()

	nice, err := niceValue(0)
	if err != nil {
		t.Fatal(err)
	}
	if nice < lowNice {
		t.Errorf("nice value after lowerPriority() = %d, want at least %d", nice, lowNice)
	}
}
