// Package logfindings turns the messages in a server log into findings and evidence. It has no
// checks: the checks of server logs, pods and lagging brokers call it.
package logfindings
