package witness

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ContainerLabel is the label of a join that names the container in which all work of the candidate runs.
const ContainerLabel = "leadership-journal.io/container"

// PodLabel has the same form, for a candidate whose work may outlast its container. It only leads to the pod's workload.
const PodLabel = "leadership-journal.io/pod"

// Container is one run of a container in a pod.
type Container struct {
	Namespace, Pod, UID, Name string
	Alive                     time.Time // a second in which it ran, by its node's clock
}

// OwnContainer describes the container of this process for [ParseContainer]. Outside of a pod it returns "".
// The pod's name and namespace may be guessed, since its UID has to match too.
// A token in /dev/termination-log would identify it too, but would disable FallbackToLogsOnError.
func OwnContainer(likelyNamespace string) string {
	if os.Getenv("KUBERNETES_SERVICE_HOST") == "" {
		return ""
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without them no container is found
	uid, name := findContainer(string(mounts))
	if uid == "" {
		return ""
	}
	namespace, _ := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace") // it is optional
	host, _ := os.Hostname()                                                               // and so is this
	return fmt.Sprintf("%s/%s/%s/%s/%d", cmp.Or(string(namespace), os.Getenv("POD_NAMESPACE"), likelyNamespace),
		cmp.Or(os.Getenv("POD_NAME"), host), uid, name, time.Now().Unix())
}

// findContainer reads the source of the termination log's mount, which must be the only one.
func findContainer(mounts string) (uid, name string) {
	found := regexp.MustCompile(`(?m)^\S+ \S+ \S+ \S*/([0-9a-f-]{36})/containers/([a-z0-9-]+)/[0-9a-f]{8} `).FindAllStringSubmatch(mounts, 2)
	if len(found) != 1 {
		return "", ""
	}
	return found[0][1], found[0][2]
}

// ParseContainer accepts only names that are safe in a URL and a selector.
func ParseContainer(text string) (c Container, ok bool) {
	parts := strings.Split(text, "/")
	for _, part := range parts {
		if len(parts) != 5 || part == "" || part[0] == '.' || strings.Trim(part, "abcdefghijklmnopqrstuvwxyz0123456789-.") != "" {
			return c, false
		}
	}
	seconds, err := strconv.ParseInt(parts[4], 10, 64)
	return Container{Namespace: parts[0], Pod: parts[1], UID: parts[2], Name: parts[3], Alive: time.Unix(seconds, 0)}, err == nil
}
