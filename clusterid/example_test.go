package clusterid_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
)

func Example() {
	// A fixed source keeps the output stable. Real programs pass crypto/rand.Reader.
	random := strings.NewReader("any 16 bytes do it")
	id, err := clusterid.New(random)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(id)

	parsed, err := clusterid.Parse(id.String())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(parsed == id)

	// Output:
	// YW55IDE2QGK5dGVzIGRvIA
	// true
}
