package release_test

import (
	"fmt"
	"log"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func ExampleParse() {
	r, err := release.Parse("3.9.1")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("release line:", r)
	fmt.Println("older than 4.0:", r < release.V4_0)
	// Output:
	// release line: 3.9
	// older than 4.0: true
}

func ExampleLookupConfigKey() {
	if key, ok := release.LookupConfigKey(release.V3_9, "num.io.threads"); ok {
		fmt.Println(key.Name, "defaults to", key.Default)
	}
	// Output: num.io.threads defaults to 8
}

func ExampleMetadataVersionName() {
	const level = 25 // a feature level of metadata.version
	fmt.Println(release.MetadataVersionName(level))
	// Output: 4.0-IV3
}
