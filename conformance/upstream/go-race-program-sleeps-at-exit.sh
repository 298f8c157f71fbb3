#!/bin/sh
# Go 1.26: a program that was built with -race takes a second longer to end, even if it does nothing.
#
#   func main() {}     ends at once without -race, and after 1.02 s with it, 0.02 s of them on the processor
#
# One would expect the race detector to cost processor time and memory, in proportion to the work. But before its end, each process waits for other
# goroutines that may still race. Tests that start the program again and again, as scripts of commands do, spend minutes in that, and no profile
# shows it: 1,300 commands took 7 minutes instead of 3. GORACE=atexit_sleep_ms=0 takes the wait away, if it reaches these processes.
#
# Seen with go1.26.8 on Linux. Needs go, a C compiler and a Go proxy. Exit status 0: it still does so.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
printf 'package main\n\nfunc main() {}\n' > main.go
GOTOOLCHAIN=go1.26.8 CGO_ENABLED=1 go build -race -o program main.go

# milliseconds COMMAND: how long it takes
milliseconds() {
  begin=$(date +%s%N)
  "$@"
  echo $((($(date +%s%N) - begin) / 1000000))
}
usual=$(milliseconds ./program)
asked=$(milliseconds env GORACE=atexit_sleep_ms=0 ./program)
echo "It ends after $usual ms, and with GORACE=atexit_sleep_ms=0 after $asked ms."
[ "$usual" -ge 1000 ] && [ "$asked" -lt "$usual" ]
