package transport

import (
	"errors"
	"os"
)

// promptRefusal is what the program of [NewAskpass] prints on standard error.
const promptRefusal = "the login needs a passphrase, password or confirmation"

// askpassScript ends the ssh that runs it. If it merely failed, ssh would send up to three empty
// passwords, which can lock an account. The prompt "none" only asks the user to touch a security key.
const askpassScript = `#!/bin/sh
[ "$SSH_ASKPASS_PROMPT" != none ] || exit 0
echo '` + promptRefusal + `' >&2
kill "$PPID"
exit 1
`

// NewAskpass returns a program for [Options.Askpass] that refuses every prompt, and a function that
// deletes it. If the program cannot be created or run, a prompt still fails.
func NewAskpass() (program string, remove func()) {
	const fallback = "false"

	file, err := os.CreateTemp("", "kraftctl-askpass-") //nolint:forbidigo // a temporary file, not a user's
	if err != nil {
		return fallback, func() {}
	}
	remove = func() { _ = os.Remove(file.Name()) } //nolint:forbidigo // removes the temporary file

	_, err = file.WriteString(askpassScript)
	if errors.Join(err, file.Chmod(0o700), file.Close()) != nil {
		return fallback, remove
	}
	return file.Name(), remove
}
