// Package controllers checks whether the quorum has a leader, enough voters and registered
// controllers. Start with controllers.go; lost_majority.go leads from there to a recovery.
package controllers
