// Command release builds the files of a release from a checkout. It publishes
// nothing. See docs/internals/testing.md.
//
//	release -version 0.1.0 -platforms "linux/amd64 darwin/arm64" [ARTIFACT...]
//
// By default it builds all artifacts. Only jars needs Java, and only sdk Python.
//
//	archives    a tar.gz or zip for each platform, and its SBOM in CycloneDX
//	packages    a deb and an rpm for each architecture of Linux
//	image       one OCI archive with each architecture of Linux
//	kubernetes  the chart, and manifests for an observer and a cluster with TLS
//	jars        the Java client, and the plug-ins for Flink and Druid
//	sdk         a wheel for pip, and a tgz for npm
//
// It changes only the output directory. checksums.txt has a SHA-256 for each
// file of the latest run, and none for those of earlier runs.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("release: ")
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	r := &release{}
	source := flag.String("source", ".", "directory of the checkout")
	platforms := flag.String("platforms", "", "list of OS/ARCH, separated by spaces")
	flag.StringVar(&r.out, "out", "dist", "directory for the release, relative to the checkout")
	flag.StringVar(&r.version, "version", "", "version, such as 0.1.0")
	flag.StringVar(&r.image, "image", project, "name of the image, without a tag")
	flag.Parse()

	if err := r.configure(strings.Fields(*platforms), flag.Args()); err != nil {
		return err
	}
	if err := os.Chdir(*source); err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) //nolint:forbidigo // the root
	defer stop()
	return r.build(ctx)
}
