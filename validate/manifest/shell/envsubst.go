package shell

// This file emulates envsubst, with which start scripts fill in templates.

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// variableReference matches $NAME and ${NAME}.
var variableReference = text.LazyRegexp(`\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\}`)

// envsubst replaces the references to all variables, or to those that its argument lists.
// It returns false if the arguments are unknown or unsupported.
func (in *interpreter) envsubst(args []string) bool {
	list := strings.Join(args, " ")
	isSupported := len(args) <= 1 && !strings.HasPrefix(list, "-") && IsKnown(list)
	if !isSupported || !in.spend(len(in.stdin)) {
		return false
	}

	listed := map[string]bool{}
	for _, reference := range variableReference().FindAllString(list, -1) {
		listed[strings.Trim(reference, "${}")] = true
	}

	in.print(variableReference().ReplaceAllStringFunc(in.stdin, func(reference string) string {
		name := strings.Trim(reference, "${}")
		if len(args) > 0 && !listed[name] {
			return reference
		}
		return in.inheritedValue(name)
	}))
	return true
}

// inheritedValue returns the value that a child process sees for a variable. It returns
// Undefined for a variable that the script does not have, because the image may set it.
func (in *interpreter) inheritedValue(name string) string {
	v, found := in.variables[name]
	if !found || !in.spend(len(v.value)) {
		return Undefined
	}
	if v.exported || name == "HOSTNAME" { // the container runtime exports HOSTNAME
		return v.value
	}
	return ""
}
