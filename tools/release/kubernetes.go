package main

import (
	"context"
	"errors"
)

// buildKubernetes adds the Helm chart and two plain manifests to the release:
// one for an observer and one for a cluster. They are copies of the files
// in deploy/, rewritten to refer to the release's image and version.
func (r *release) buildKubernetes(context.Context) error {
	const observer, cluster = project + "-observer.yaml", project + "-tls-cluster.yaml"
	image := " image: " + r.image + ":" + r.version
	chart := tree{}

	err := errors.Join(
		r.files.read(observer, "deploy/kubernetes/observer/journald.yaml"),
		r.files.read(cluster, "deploy/kubernetes/tls-cluster/journald.yaml"),
		r.files.replace(observer, ` image: .+`, image),
		r.files.replace(cluster, ` image: .+`, image),

		chart.read(project, "deploy/helm/"+project),
		chart.replace(project+"/Chart.yaml", `^(version|appVersion): .+`, "${1}: "+r.version),
		chart.replace(project+"/values.yaml", ` repository: .+`, " repository: "+r.image),
	)
	if err != nil {
		return err
	}

	// A packaged chart is a gzipped tar file, so Helm is not needed.
	archive, err := chart.tarGzip(r.date)
	r.files.add(project+"-"+r.version+".tgz", archive)
	return err
}
