// Package startup implements the commands that the help lists under "Start and upgrade nodes": init,
// ensure, preflight, install and migration. The checks of ensure and preflight are in diagnose/start.
package startup
