// Package settings checks the configuration of the nodes. It runs the linter on their files, and
// compares the values that running brokers report with the files and the dynamic configs.
package settings
