package config

import (
	"strings"
	"unicode"
)

// The classes that a node can load depend on its classpath, which is not known here, so
// classes are judged by name alone. An invalid class name is never found, and a JDK class
// exists but implements no Kafka interface. Any other class is assumed to exist and to
// be suitable.

// isClassName reports whether name is a valid binary name of a Java class.
func isClassName(name string) bool {
	for identifier := range strings.SplitSeq(name, ".") {
		if !isJavaIdentifier(identifier) {
			return false
		}
	}
	return true
}

// isJavaIdentifier reports whether s is a valid part of a class name, between two dots.
func isJavaIdentifier(s string) bool {
	for i, r := range s {
		canStart := unicode.IsLetter(r) || r == '_' || r == '$'
		isLaterDigit := i > 0 && unicode.IsDigit(r)
		if !canStart && !isLaterDigit {
			return false
		}
	}
	return s != ""
}

func isJDKClass(name string) bool { return strings.HasPrefix(name, "java.") }

// classNotFound returns Kafka's message for a class that it cannot load.
func classNotFound(class string) string { return "Class " + class + " could not be found." }

// removedOAuthPackage is the package of the OAuth classes up to Kafka 3.9.
const removedOAuthPackage = "org.apache.kafka.common.security.oauthbearer.secured."

// movedOAuthClassHint names the replacement for a class in removedOAuthPackage.
func movedOAuthClassHint(class string) string {
	return "replace the class name with " + strings.Replace(class, ".secured.", ".", 1)
}
