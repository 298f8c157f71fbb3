package recoveryepoch

import "testing"

func TestEpochs(t *testing.T) {
	tests := []struct {
		epoch, latestSeed int32
		isSeed            bool
	}{
		{epoch: -1},
		{epoch: 0},
		{epoch: Step - 1},
		{epoch: Step, latestSeed: Step, isSeed: true},
		{epoch: Step + 1, latestSeed: Step},
		{epoch: 3*Step + 7, latestSeed: 3 * Step},
	}
	for _, test := range tests {
		if got := IsSeed(test.epoch); got != test.isSeed {
			t.Errorf("IsSeed(%d) = %t, want %t", test.epoch, got, test.isSeed)
		}
		if got := LatestSeed(test.epoch); got != test.latestSeed {
			t.Errorf("LatestSeed(%d) = %d, want %d", test.epoch, got, test.latestSeed)
		}
		if got, want := IsBetween(Step, test.epoch), test.latestSeed > Step; got != want {
			t.Errorf("IsBetween(%d, %d) = %t, want %t", Step, test.epoch, got, want)
		}
	}
}
