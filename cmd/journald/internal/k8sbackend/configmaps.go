package k8sbackend

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
)

// newClient returns a client for ConfigMaps, without a rate limit. The typed
// client of client-go would link the types of all API groups into the program.
func newClient(config *rest.Config) (*rest.RESTClient, error) {
	version := corev1.SchemeGroupVersion
	scheme := runtime.NewScheme()
	scheme.AddKnownTypes(version, &corev1.ConfigMap{}, &corev1.ConfigMapList{})
	metav1.AddToGroupVersion(scheme, version)

	config = rest.CopyConfig(config)
	config.QPS = -1 // disables client-side rate limiting
	config.APIPath = "/api"
	config.GroupVersion = &version
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	return rest.RESTClientFor(config)
}

// newConfigMapRequest starts a request for the ConfigMaps of the backend's
// namespace.
func (b *Backend) newConfigMapRequest(method string) *rest.Request {
	return b.client.Verb(method).Namespace(b.namespace).Resource("configmaps")
}
