// Package lint implements the command that the help lists under "Lint": validate. Its rules are in the
// top-level package validate.
package lint
