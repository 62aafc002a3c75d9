//go:build unix && !linux

package bootclock

import "golang.org/x/sys/unix"

const id = unix.CLOCK_MONOTONIC // on macOS it counts sleep
