package shell

// This file emulates the awk programs that print one field of each line.

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// awkPrint matches {print $FIELD} and {print $FIELD + NUMBER}, and captures FIELD and NUMBER.
var awkPrint = text.LazyRegexp(`^\s*\{\s*print\s*\$(NF|[1-9])\s*(?:\+\s*(\d{1,9}))?\s*;?\s*\}\s*$`)

// awk interprets programs such as {print $NF} and {print $2 + 1}. It returns false for
// any other program.
func (in *interpreter) awk(args []string) bool {
	options, programAndFiles, ok := parseValueOptions(args, "F")
	if !ok || len(programAndFiles) == 0 {
		return false
	}
	program := programAndFiles[0]
	files := programAndFiles[1:]

	// A longer separator is a regular expression, which is not supported.
	separator := options['F']
	if len(separator) > 1 {
		return false
	}

	groups := awkPrint().FindStringSubmatch(program)
	if groups == nil {
		return false
	}
	field := groups[1]
	addend := groups[2]

	input := in.input(files)
	in.print(mapLines(input, func(line string) string {
		value, found := awkField(line, separator, field)
		if !found {
			return Computed
		}
		if addend == "" {
			return value
		}
		if sum, ok := in.expr([]string{value, "+", addend}); ok {
			return strings.TrimSpace(sum)
		}
		return Computed
	}))
	return true
}

// awkField returns a field of line, given as a number from 1 or as NF for the last field.
// An empty separator or a space splits the line at white space.
func awkField(line, separator, field string) (value string, found bool) {
	fields := strings.Fields(line)
	if separator != "" && separator != " " {
		fields = strings.Split(line, separator)
	}
	position, err := strconv.Atoi(field)
	if err != nil {
		position = len(fields) // NF
	}
	if position == 0 || position > len(fields) {
		return "", false
	}
	return fields[position-1], true
}
