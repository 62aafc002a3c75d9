package javabuild

import (
	"context"
	_ "embed" // zookeeper.xml
	"errors"
	"os"
	"path/filepath"
)

//go:embed zookeeper.xml
var zooKeeperPOM []byte

// ZooKeeper returns the class path of a pinned version of ZooKeeper, which Maven downloads once.
func ZooKeeper(ctx context.Context) (classpath string, err error) {
	dir, err := os.MkdirTemp("", "journald-zookeeper-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	pom := filepath.Join(dir, "pom.xml")
	if err := os.WriteFile(pom, zooKeeperPOM, 0o600); err != nil {
		return "", err
	}
	return Classpath(ctx, pom, "")
}
