package disk

import (
	"strings"

	"golang.org/x/sys/windows"
)

func stat(dir string) (Usage, error) {
	// The name of a share must end with a backslash.
	name, err := windows.UTF16PtrFromString(strings.TrimRight(dir, `\/`) + `\`)
	if err != nil {
		return Usage{}, err
	}
	var available, total uint64 // both within the user's quota
	if err := windows.GetDiskFreeSpaceEx(name, &available, &total, nil); err != nil {
		return Usage{}, err
	}
	return Usage{Used: total - available, Available: available}, nil
}
