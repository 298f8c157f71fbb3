package sliceutil_test

import (
	"fmt"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

func isEven(n int) bool { return n%2 == 0 }

func ExampleFilter() {
	numbers := []int{1, 2, 3, 4}
	fmt.Println(sliceutil.Filter(numbers, isEven), numbers)
	// Output: [2 4] [1 2 3 4]
}

func ExampleReject() {
	numbers := []int{1, 2, 3, 4}
	fmt.Println(sliceutil.Reject(numbers, isEven), numbers)
	// Output: [1 3] [1 2 3 4]
}

func ExampleFind() {
	fmt.Println(sliceutil.Find([]int{1, 2, 4}, isEven))
	fmt.Println(sliceutil.Find([]int{1, 3}, isEven))
	// Output:
	// 2 true
	// 0 false
}

func ExampleMap() {
	fmt.Printf("%#v\n", sliceutil.Map([]int{1, 2}, strconv.Itoa))
	fmt.Printf("%#v\n", sliceutil.Map(nil, strconv.Itoa))
	// Output:
	// []string{"1", "2"}
	// []string{}
}

func ExampleGroupBy() {
	fmt.Println(sliceutil.GroupBy([]int{3, 4, 1, 2}, isEven))
	// Output: [[3 1] [4 2]]
}

func ExampleSortedKeys() {
	fmt.Println(sliceutil.SortedKeys(map[int]string{3: "c", 1: "a", 2: "b"}))
	// Output: [1 2 3]
}
