package export

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file builds the documents for quotas, SCRAM users and delegation tokens.

// quota is the document for the quotas of one entity, such as a user or a client ID.
type quota struct {
	header
	Metadata struct {
		Entity []image.QuotaEntity `json:"entity"`
	} `json:"metadata"`
	Spec struct {
		Quotas map[string]number `json:"quotas"`
	} `json:"spec"`
	name string // the entity's key in image.Image.Quotas, for messages
}

// visitQuotas yields one document per entity that has quotas.
func visitQuotas(img *image.Image, _ *Options, yield func(object)) {
	for _, name := range sliceutil.SortedKeys(img.Quotas) {
		doc := &quota{header: newHeader(KindQuota), name: name}
		doc.Metadata.Entity = img.Quotas[name].Entity
		doc.Spec.Quotas = map[string]number{}
		for key, value := range img.Quotas[name].Values {
			doc.Spec.Quotas[key] = number(value)
		}
		yield(doc)
	}
}

// number is a float that is written without an exponent, because YAML 1.1 parses a value
// such as 1e+06 as a string.
type number float64

// String formats n for java.lang.Double.parseDouble, with which kafka-configs.sh parses quotas.
func (n number) String() string {
	formatted := strconv.FormatFloat(float64(n), 'f', -1, 64)

	// Go writes +Inf and -Inf, but Java expects Infinity and -Infinity.
	formatted = strings.Replace(formatted, "Inf", "Infinity", 1)
	return strings.TrimPrefix(formatted, "+")
}

// MarshalJSON encodes n as a JSON number, or as a string if n is NaN or infinite.
func (n number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
		return json.Marshal(n.String())
	}
	return []byte(n.String()), nil
}

// user is the document for the SCRAM credentials of one user.
type user struct {
	header
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Credentials []credential `json:"credentials"`
	} `json:"spec"`
}

// credential is a SCRAM credential. The salt and keys are in base64, and are set only with
// Options.ShowSecrets.
type credential struct {
	Mechanism  string `json:"mechanism"`
	Iterations int32  `json:"iterations"`
	Salt       string `json:"salt,omitempty"`
	StoredKey  string `json:"storedKey,omitempty"`
	ServerKey  string `json:"serverKey,omitempty"`
}

// visitUsers yields one document per user name, with credentials sorted by mechanism.
func visitUsers(img *image.Image, opts *Options, yield func(object)) {
	byMechanism := func(a, b image.User) int { return cmp.Compare(a.Mechanism, b.Mechanism) }
	docs := map[string]*user{}
	for _, key := range slices.SortedFunc(maps.Keys(img.Users), byMechanism) {
		doc := docs[key.Name]
		if doc == nil {
			doc = &user{header: newHeader(KindUser)}
			doc.Metadata.Name = key.Name
			docs[key.Name] = doc
		}

		stored := img.Users[key]
		exported := credential{
			Mechanism:  tree.NameOrNumber(image.Mechanisms, key.Mechanism),
			Iterations: stored.Iterations,
		}
		if opts.ShowSecrets {
			exported.Salt = base64.StdEncoding.EncodeToString(stored.Salt)
			exported.StoredKey = base64.StdEncoding.EncodeToString(stored.StoredKey)
			exported.ServerKey = base64.StdEncoding.EncodeToString(stored.ServerKey)
		}
		doc.Spec.Credentials = append(doc.Spec.Credentials, exported)
	}

	for _, name := range sliceutil.SortedKeys(docs) {
		yield(docs[name])
	}
}

// token is the document for a delegation token.
type token struct {
	header
	Metadata objectID     `json:"metadata"`
	Spec     *image.Token `json:"spec"`
}

// visitTokens yields the delegation tokens, sorted by ID.
func visitTokens(img *image.Image, _ *Options, yield func(object)) {
	for _, id := range sliceutil.SortedKeys(img.Tokens) {
		yield(&token{header: newHeader(KindToken), Metadata: objectID{ID: id}, Spec: img.Tokens[id]})
	}
}
