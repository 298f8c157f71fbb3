package kafka

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"
)

// This file decrypts PKCS#8 private keys (RFC 5958). Kafka leaves that to the JVM, which
// supports the PKCS#12 scheme with 3DES in every version, but PBES2, the default of OpenSSL,
// only in recent versions.

const (
	oidSHA1And3DES = "1.2.840.113549.1.12.1.3"
	oidPBES2       = "1.2.840.113549.1.5.13"
	oidPBKDF2      = "1.2.840.113549.1.5.12"

	// maxIterations limits the processor time that a hostile key can consume.
	maxIterations = 5_000_000
)

var errWrongKeyPassword = errors.New("cannot decrypt the private key with ssl.key.password")

// encryptedKey is the ASN.1 type EncryptedPrivateKeyInfo.
type encryptedKey struct {
	Scheme pkix.AlgorithmIdentifier
	Data   []byte
}

// parseEncryptedKey returns nil if der is not an encrypted key.
func parseEncryptedKey(der []byte) *encryptedKey {
	var key encryptedKey
	if _, err := asn1.Unmarshal(der, &key); err != nil {
		return nil
	}
	return &key
}

func (k *encryptedKey) usesPBES2() bool { return k.Scheme.Algorithm.String() == oidPBES2 }

// decrypt returns the private key.
func (k *encryptedKey) decrypt(password string) (any, error) {
	var block cipher.Block
	var iv []byte
	var err error
	switch k.Scheme.Algorithm.String() {
	case oidSHA1And3DES:
		block, iv, err = pkcs12Cipher(k.Scheme.Parameters.FullBytes, password)
	case oidPBES2:
		block, iv, err = pbes2Cipher(k.Scheme.Parameters.FullBytes, password)
	default:
		err = unsupportedAlgorithm(k.Scheme)
	}
	if err != nil {
		return nil, err
	}
	if len(iv) != block.BlockSize() || len(k.Data)%block.BlockSize() != 0 {
		return nil, errors.New("the encrypted private key is corrupt")
	}

	decrypted := make([]byte, len(k.Data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(decrypted, k.Data)

	// The key is one ASN.1 value, which is followed by padding.
	var value asn1.RawValue
	if _, err := asn1.Unmarshal(decrypted, &value); err != nil || value.Tag != asn1.TagSequence {
		return nil, errWrongKeyPassword
	}
	key, err := parsePKCS8(value.FullBytes)
	if err != nil && !errors.Is(err, ErrUnsupported) {
		return nil, errWrongKeyPassword
	}
	return key, err
}

func unsupportedAlgorithm(algorithm pkix.AlgorithmIdentifier) error {
	return fmt.Errorf("the private key is encrypted with an algorithm (OID %s) that is %w by kraftctl. "+
		"Kafka may still be able to read the key. To use the key with kraftctl, convert a copy with "+
		"'openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in FILE'", algorithm.Algorithm, ErrUnsupported)
}

// kdfParameters are the parameters of a key derivation function. PBKDF2 has all fields, and
// the PKCS#12 scheme only the first two.
type kdfParameters struct {
	Salt       []byte
	Iterations int
	KeyLength  int                      `asn1:"optional"`
	HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
}

func parseKDFParameters(der []byte) (kdfParameters, error) {
	var params kdfParameters
	if _, err := asn1.Unmarshal(der, &params); err != nil || params.Iterations < 1 {
		return params, errors.New("the encrypted private key has invalid parameters")
	}
	if params.Iterations > maxIterations {
		return params, fmt.Errorf("the private key is encrypted with more than %d key derivation iterations, "+
			"which is %w by kraftctl", maxIterations, ErrUnsupported)
	}
	return params, nil
}

// pkcs12Cipher implements pbeWithSHAAnd3-KeyTripleDES-CBC (RFC 7292, appendix C).
func pkcs12Cipher(parameters []byte, password string) (block cipher.Block, iv []byte, err error) {
	params, err := parseKDFParameters(parameters)
	if err != nil {
		return nil, nil, err
	}

	const (
		purposeKey = 1 // RFC 7292, appendix B.3
		purposeIV  = 2

		tripleDESKeySize = 24
	)
	key := derivePKCS12(params, password, purposeKey, tripleDESKeySize)
	iv = derivePKCS12(params, password, purposeIV, des.BlockSize)
	block, err = des.NewTripleDESCipher(key)
	return block, iv, err
}

// derivePKCS12 derives size bytes for a purpose from a password (RFC 7292, appendix B.2).
func derivePKCS12(params kdfParameters, password string, purpose byte, size int) []byte {
	// The password is a null-terminated string in big-endian UTF-16.
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		encoded = binary.BigEndian.AppendUint16(encoded, unit)
	}
	input := slices.Concat(repeatToBlocks(params.Salt), repeatToBlocks(encoded))

	var derived []byte
	for len(derived) < size {
		digest := sha1.Sum(slices.Concat(repeatToBlocks([]byte{purpose}), input))
		for range params.Iterations - 1 {
			digest = sha1.Sum(digest[:])
		}
		derived = append(derived, digest[:]...)

		// For the next round, add the digest plus 1 to each block of the input.
		addend := repeatToBlocks(digest[:])
		for block := range slices.Chunk(input, sha1.BlockSize) {
			addPlusOne(block, addend)
		}
	}
	return derived[:size]
}

// addPlusOne sets sum to sum + addend + 1, discarding any overflow. Both are big-endian
// numbers of the same length.
func addPlusOne(sum, addend []byte) {
	carry := 1
	for i := len(sum) - 1; i >= 0; i-- {
		carry += int(sum[i]) + int(addend[i])
		sum[i] = byte(carry)
		carry >>= 8
	}
}

// repeatToBlocks repeats data until it fills a whole number of SHA-1 blocks.
func repeatToBlocks(data []byte) []byte {
	if len(data) == 0 {
		return nil
	}
	blocks := (len(data) + sha1.BlockSize - 1) / sha1.BlockSize // rounded up
	size := blocks * sha1.BlockSize
	return bytes.Repeat(data, size/len(data)+1)[:size]
}

// pbes2Hashes maps the object identifier of an HMAC to its hash function.
var pbes2Hashes = map[string]func() hash.Hash{
	"":                    sha1.New, // the default
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
}

// pbes2Ciphers maps the object identifier of a cipher in CBC mode to its implementation.
var pbes2Ciphers = map[string]struct {
	keySize int // in bytes
	create  func(key []byte) (cipher.Block, error)
}{
	"2.16.840.1.101.3.4.1.2":  {keySize: 16, create: aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {keySize: 24, create: aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {keySize: 32, create: aes.NewCipher},
	"1.2.840.113549.3.7":      {keySize: 24, create: des.NewTripleDESCipher},
}

// pbes2Cipher implements PBES2 with PBKDF2 (RFC 8018, section 6.2).
func pbes2Cipher(parameters []byte, password string) (block cipher.Block, iv []byte, err error) {
	var scheme struct{ Derivation, Encryption pkix.AlgorithmIdentifier }
	if _, err := asn1.Unmarshal(parameters, &scheme); err != nil {
		return nil, nil, errors.New("the encrypted private key has invalid parameters")
	}
	if scheme.Derivation.Algorithm.String() != oidPBKDF2 {
		return nil, nil, unsupportedAlgorithm(scheme.Derivation)
	}
	params, err := parseKDFParameters(scheme.Derivation.Parameters.FullBytes)
	if err != nil {
		return nil, nil, err
	}

	newHash, ok := pbes2Hashes[params.HMAC.Algorithm.String()]
	if !ok {
		return nil, nil, unsupportedAlgorithm(params.HMAC)
	}
	encryption, ok := pbes2Ciphers[scheme.Encryption.Algorithm.String()]
	if !ok {
		return nil, nil, unsupportedAlgorithm(scheme.Encryption)
	}

	key, err := pbkdf2.Key(newHash, password, params.Salt, params.Iterations, encryption.keySize)
	if err != nil {
		return nil, nil, err
	}
	block, err = encryption.create(key)
	return block, scheme.Encryption.Parameters.Bytes, err
}
