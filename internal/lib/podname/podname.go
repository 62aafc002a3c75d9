// Package podname relates the processes of a pod to it. Each needs a name of its own as a
// candidate: the first has that of the pod, and a further one POD:lease:LEASE.
package podname

import "strings"

const separator = ":lease:"

// WithLease returns the name for a further process of a pod.
func WithLease(pod, lease string) string { return pod + separator + lease }

// Of returns the pod of a further process, and any other name as it is.
func Of(candidate string) string {
	if pod, _, _ := strings.Cut(candidate, separator); pod != "" {
		return pod
	}
	return candidate
}
