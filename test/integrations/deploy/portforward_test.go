//go:build servers

package deploy_test

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/httpstream"
	"k8s.io/apimachinery/pkg/util/httpstream/spdy"
)

// useForwardedPort gives the reader another port than the pod's, so that all
// requests of a guide pass through kubectl.
func (c *cluster) useForwardedPort() {
	forwarded := c.Expand("127.0.0.1:9086")
	_, port, _ := strings.Cut(forwarded, ":")
	c.Env = append(c.Env, "JOURNALD_SERVER=http://"+forwarded)
	c.Replace = append(c.Replace, " 8086 ", " "+port+":8086 ", "localhost:8086", "localhost:"+port)
}

// reportRunning tells the API server about the first pod that rollOut has
// started, as the controller and the kubelet would. Then kubectl can see the
// end of the rollout, and reach the pod through its Service.
func (c *cluster) reportRunning(namespace, name string) {
	set := c.statefulSet(namespace, name)
	pod := podOf(set)
	pod.Spec.NodeName = c.startNode()
	c.request("POST", core(namespace, "pods"), pod, pod)
	pod.Status.Phase = corev1.PodRunning
	c.request("PUT", core(namespace, "pods/"+pod.Name+"/status"), pod, nil)

	set.Status = appsv1.StatefulSetStatus{
		ObservedGeneration: set.Generation,
		Replicas:           *set.Spec.Replicas,
		ReadyReplicas:      *set.Spec.Replicas,
		UpdatedReplicas:    *set.Spec.Replicas,
	}
	c.request("PUT", statefulSetPath(namespace, name)+"/status", set, nil)
}

// startNode registers a node that serves the kubelet's port forwarding, and
// returns its name.
func (c *cluster) startNode() string {
	kubelet := httptest.NewTLSServer(podPorts{"8086": c.Expand("127.0.0.1:8086")})
	c.t.Cleanup(kubelet.Close)
	address := kubelet.Listener.Addr().(*net.TCPAddr)

	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{GenerateName: "node-"}}
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address.IP.String()}}
	node.Status.DaemonEndpoints.KubeletEndpoint.Port = int32(address.Port)
	c.request("POST", "/api/v1/nodes", node, node)
	return node.Name
}

// podPorts maps the ports of a container to the addresses of its process.
type podPorts map[string]string

func (p podPorts) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if _, err := httpstream.Handshake(r, w, []string{"portforward.k8s.io"}); err != nil {
		return // Handshake has answered
	}
	conn := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, accepted <-chan struct{}) error {
		go func() {
			<-accepted
			p.forward(stream)
		}()
		return nil
	})
	if conn != nil {
		<-conn.CloseChan()
	}
}

// forward connects a data stream to its port. The client sees each failure as a
// closed connection.
func (p podPorts) forward(stream httpstream.Stream) {
	defer func() { _ = stream.Close() }()
	address, isOpen := p[stream.Headers().Get(corev1.PortHeader)]
	if !isOpen || stream.Headers().Get(corev1.StreamType) != corev1.StreamTypeData {
		return
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(conn, stream)
		_ = conn.Close()
	}()
	_, _ = io.Copy(stream, conn)
}
