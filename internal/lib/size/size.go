// Package size reads and writes sizes with units.
package size

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Bytes is a size in bytes. As text it may have a unit, such as 10GiB, 500MB or
// 1048576.
type Bytes int64

type unit struct {
	name string
	size int64
}

// units returns the known units from the largest to the smallest. The order
// matters: String picks the first unit that divides a size, and UnmarshalText
// must try "B" last because every other name ends with it.
func units() []unit {
	return []unit{
		{"TiB", 1 << 40}, {"TB", 1e12},
		{"GiB", 1 << 30}, {"GB", 1e9},
		{"MiB", 1 << 20}, {"MB", 1e6},
		{"KiB", 1 << 10}, {"kB", 1e3},
		{"B", 1},
	}
}

// String returns the size with the largest unit in which it is a whole number.
func (b Bytes) String() string {
	for _, u := range units() {
		if b != 0 && u.size > 1 && int64(b)%u.size == 0 {
			return strconv.FormatInt(int64(b)/u.size, 10) + u.name
		}
	}
	return strconv.FormatInt(int64(b), 10)
}

// MarshalText returns the same text as String.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// UnmarshalText parses a non-negative integer with an optional unit. It rejects
// sizes that overflow an int64.
func (b *Bytes) UnmarshalText(text []byte) error {
	number, multiplier := string(text), int64(1)
	for _, u := range units() {
		if n, ok := strings.CutSuffix(number, u.name); ok {
			number, multiplier = strings.TrimSpace(n), u.size
			break
		}
	}

	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 0 || n > math.MaxInt64/multiplier {
		return fmt.Errorf("%q is not a size; write it like 10GiB, 500MB or 1048576", text)
	}
	*b = Bytes(n * multiplier)
	return nil
}
