package tree

import (
	"encoding/base64"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// DisplayValue returns the value to print. A secret is redacted unless showSecrets is
// set, and a nil list of brokers becomes an empty list so that JSON does not show null.
func (f Field) DisplayValue(showSecrets bool) any {
	isHidden := f.Secret && !showSecrets
	if isHidden && f.Value != nil {
		return release.Redacted
	}
	if list, ok := f.Value.([]int32); ok && list == nil {
		return []int32{}
	}
	return f.Value
}

// Text formats the result of [Field.DisplayValue] for humans. A nil value is "-".
func (f Field) Text(showSecrets bool) string {
	switch v := f.DisplayValue(showSecrets).(type) {
	case nil:
		return "-"
	case string:
		return v
	case float64:
		return string(java.AppendDouble(nil, v))
	case int64:
		return strconv.FormatInt(v, 10)
	case []byte:
		return base64.StdEncoding.EncodeToString(v)
	case []int32:
		return "[" + text.FormatNumbers(v) + "]"
	case []string:
		return "[" + strings.Join(v, ", ") + "]"
	}
	return fmt.Sprint(f.Value)
}

// Line returns the name, a colon and [Field.Text], or only the text if the field has no name.
func (f Field) Line(showSecrets bool) string {
	if f.Name == "" {
		return f.Text(showSecrets)
	}
	return f.Name + ": " + f.Text(showSecrets)
}

// jsonValue is like [Field.DisplayValue], but converts infinities and NaN to strings, because
// JSON has no such numbers.
func (f Field) jsonValue(showSecrets bool) any {
	value := f.DisplayValue(showSecrets)
	if n, isFloat := value.(float64); isFloat && (math.IsInf(n, 0) || math.IsNaN(n)) {
		return fmt.Sprint(n)
	}
	return value
}

// ForDisplay returns a copy of c that is ready for JSON encoding. Secrets are redacted unless
// showSecrets is set.
func (c Change) ForDisplay(showSecrets bool) Change {
	fields := make([]FieldChange, len(c.Fields))
	for i, f := range c.Fields {
		f.Old = Field{Value: f.Old, Secret: f.Secret}.jsonValue(showSecrets)
		f.New = Field{Value: f.New, Secret: f.Secret}.jsonValue(showSecrets)
		fields[i] = f
	}
	return Change{Path: c.Path, Operation: c.Operation, Fields: fields}
}

// Masked is [Change.ForDisplay] for output that never shows secrets.
func (c Change) Masked() Change { return c.ForDisplay(false) }
