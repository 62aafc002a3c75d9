package zk

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
)

const defaultPort = "2181"

// ValidateServers checks a value for [Options.Servers] without connecting.
func ValidateServers(servers []string) error {
	_, _, err := parseServers(servers)
	return err
}

// parseServers returns the servers as host:port, and the chroot: a prefix for
// all paths, which follows the last server as in ZooKeeper's connect strings.
//
//	["zk-1", "zk-2:2182/prod"] -> ["zk-1:2181", "zk-2:2182"], "/prod"
func parseServers(configured []string) (servers []string, chroot string, err error) {
	if len(configured) == 0 {
		return nil, "", errors.New("no ZooKeeper server is configured; use host:port, such as 127.0.0.1:2181")
	}

	for i, text := range configured {
		server, path, hasChroot := strings.Cut(text, "/")
		if hasChroot && i < len(configured)-1 {
			return nil, "", fmt.Errorf("server %q: the chroot belongs after the last server", text)
		}
		if hasChroot && path != "" {
			chroot = "/" + path
			if err := validatePath(chroot); err != nil {
				return nil, "", fmt.Errorf("server %q: chroot %w", text, err)
			}
		}

		if server, err = withDefaultPort(server); err != nil {
			return nil, "", fmt.Errorf("server %q: %w", text, err)
		}
		servers = append(servers, server)
	}
	return servers, chroot, nil
}

// withDefaultPort validates an address, and adds the default port if it has
// none.
func withDefaultPort(server string) (string, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		host, port, err = net.SplitHostPort(server + ":" + defaultPort)
	}
	if err != nil || host == "" || strings.ContainsAny(host, ", \t") {
		return "", errors.New("not host:port, such as 127.0.0.1:2181")
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("port %q is not between 1 and 65535", port)
	}
	return net.JoinHostPort(host, port), nil
}
