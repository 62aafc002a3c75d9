//go:build !(darwin || dragonfly || freebsd || linux || windows)

package disk

import "errors"

func stat(string) (Usage, error) { return Usage{}, errors.ErrUnsupported }
