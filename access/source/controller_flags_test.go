package source

import (
	"strings"
	"testing"
)

func TestFlagsForController(t *testing.T) {
	const common, broker, controller = commonConfigFlag, brokerConfigFlag, controllerConfigFlag
	tests := []struct{ flags, want string }{
		{common + " a", common + " a"},
		{controller + " c", controller + " c"},
		{broker + " b " + controller + " c --resolve x", broker + " b " + common + " c --resolve x"},
		{common + " a " + controller + " c", broker + " a " + common + " c"},
		{common + " a " + broker + " b " + controller + " c", broker + " b " + common + " c"},
	}
	for _, test := range tests {
		if got := strings.Join(FlagsForController(strings.Fields(test.flags)), " "); got != test.want {
			t.Errorf("FlagsForController(%q) = %q, want %q", test.flags, got, test.want)
		}
	}
}
