//go:build !unix

package main

import "log"

func main() { log.Fatal("bench: only Unix systems are supported") }
