package command_test

import (
	"os"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

// encodeFile implements "encode ENCODING IN OUT", which appends IN to OUT as a Windows tool would.
func encodeFile(ts *testscript.TestScript, _ bool, args []string) {
	encodings := map[string]encoding.Encoding{
		"utf-16":        unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"utf-16be":      unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
		"utf-16-no-bom": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		"utf-8-bom":     unicode.UTF8BOM,
	}
	if len(args) != 3 || encodings[args[0]] == nil {
		ts.Fatalf("usage: encode ENCODING IN OUT")
	}
	encoded, err := encodings[args[0]].NewEncoder().String(strings.ReplaceAll(ts.ReadFile(args[1]), "\n", "\r\n"))
	ts.Check(err)

	out, err := os.OpenFile(ts.MkAbs(args[2]), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	ts.Check(err)
	_, err = out.WriteString(encoded)
	ts.Check(err)
	ts.Check(out.Close())
}
