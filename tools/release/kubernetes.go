package main

import (
	"context"
	"errors"
)

// buildKubernetes adds the manifests and the chart, with the release's image.
func (r *release) buildKubernetes(context.Context) error {
	const single, cluster = project + ".yaml", project + "-cluster.yaml"
	image := " image: " + r.image + ":" + r.version
	chart := tree{}
	err := errors.Join(
		r.files.read(single, "deploy/kubernetes/single/journald.yaml"),
		r.files.read(cluster, "deploy/kubernetes/cluster/journald.yaml"),
		r.files.replace(single, ` image: .+`, image),
		r.files.replace(cluster, ` image: .+`, image),
		chart.read(project, "deploy/helm/"+project),
		chart.replace(project+"/Chart.yaml", `^(version|appVersion): .+`, "${1}: "+r.version),
		chart.replace(project+"/values.yaml", ` repository: .+`, " repository: "+r.image),
	)
	if err != nil {
		return err
	}
	archive, err := chart.tarGzip(r.date)
	r.files.add(project+"-"+r.version+".tgz", archive)
	return err
}
