// Package scram derives the SCRAM credentials that Kafka stores in place of a password
// (RFC 5802, KIP-84).
package scram

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
)

// Mechanism is a SCRAM mechanism that Kafka supports.
type Mechanism struct {
	Code int8 // the number of the mechanism in metadata records
	hash func() hash.Hash
}

// Mechanisms maps the SASL name of each mechanism to its definition.
var Mechanisms = map[string]Mechanism{
	"SCRAM-SHA-256": {Code: 1, hash: sha256.New},
	"SCRAM-SHA-512": {Code: 2, hash: sha512.New},
}

// Salted returns the SaltedPassword of RFC 5802, section 3. Errors come from
// [pbkdf2.Key].
func (m Mechanism) Salted(password string, salt []byte, iterations int) ([]byte, error) {
	return pbkdf2.Key(m.hash, password, salt, iterations, m.hash().Size())
}

// Keys derives the StoredKey and ServerKey of RFC 5802 from a salted password.
func (m Mechanism) Keys(salted []byte) (stored, server []byte) {
	clientKeyHash := m.hash()
	clientKeyHash.Write(m.mac(salted, "Client Key"))
	return clientKeyHash.Sum(nil), m.mac(salted, "Server Key")
}

// mac returns the HMAC of text with the hash function of the mechanism.
func (m Mechanism) mac(key []byte, text string) []byte {
	mac := hmac.New(m.hash, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
