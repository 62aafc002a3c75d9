package config

import "github.com/leadership-journal/journald/internal/lib/size"

// Bytes is a size in bytes. As text it may have a unit, such as 10GiB, 500MB or
// 1048576.
type Bytes int64

// String returns the size with the largest unit in which it is a whole number.
func (b Bytes) String() string { return size.Bytes(b).String() }

// MarshalText returns the same text as String.
func (b Bytes) MarshalText() ([]byte, error) { return size.Bytes(b).MarshalText() }

// UnmarshalText parses a non-negative integer with an optional unit. It rejects
// sizes that overflow an int64.
func (b *Bytes) UnmarshalText(text []byte) error { return (*size.Bytes)(b).UnmarshalText(text) }
