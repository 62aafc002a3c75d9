//go:build faults

package operator_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	discovery "k8s.io/client-go/kubernetes/typed/discovery/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/clientset"
	"github.com/leadership-journal/journald/test/testenv/docpage"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

const (
	billingSlice = "endpointslices/billing-leader-ipv4"
	noSlice      = "no slice"
)

// shop is a namespace with the pods billing-1 and billing-2, in which journald has
// the chart's rights. In its shell, the word shop stands for the namespace.
type shop struct {
	*deployment
	*docpage.Shell
	account  *rest.Config
	settings string
	core     rest.Interface
	api      *discovery.DiscoveryV1Client
	url      string // of journald
	sessions int
}

func newShop(t *testing.T) *shop {
	s := &shop{deployment: newDeployment(t), Shell: newShell(t, testenv.Helm(t))}
	s.Replace = []string{"shop", s.namespace}
	s.Env = append(s.Env, "KUBECONFIG="+kubeenv.Kubeconfig(t, s.config))
	s.settings = s.Expand(`
  observe: {kubernetes: {namespaces: [shop]}}
  services: {enabled: true, namespaces: [shop], allow: [{namespace: shop, groups: ["jobs-*"]}]}
  groups: [{name: jobs-1, policy: {election: managed}}]
`)
	s.Link(root + "deploy")
	s.Write("values.yaml", "config:"+s.settings)
	s.Run("helm template journald deploy/helm/leader-journald -n shop -f values.yaml --set loopback=true " +
		"-s templates/rbac.yaml -s templates/serviceaccount.yaml | kubectl create --validate=false -f -")

	core := clientset.New(t, s.config).CoreV1()
	token, err := core.ServiceAccounts(s.namespace).CreateToken(t.Context(), "journald", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	s.account = rest.AnonymousClientConfig(s.config)
	s.account.BearerToken = token.Status.Token
	s.core, s.api = core.RESTClient(), discovery.NewForConfigOrDie(s.config)
	s.addPod("billing-1", "10.1.0.1")
	s.addPod("billing-2", "10.1.0.2")
	return s
}

func (s *shop) launch(config *rest.Config, data, more string, args ...string) *journald.Process {
	file := writeConfig(s.t, fmt.Sprintf("%s  kubernetes: {kubeconfig: %q}\n  %s", s.settings, kubeenv.Kubeconfig(s.t, config), more))
	return program.Launch(s.t, append(args, "--data", data, "--config", file)...)
}

func (s *shop) use(p *journald.Process) *journald.Process {
	p.AwaitListening()
	s.url, s.Env = p.URL(), append(s.Env, "JOURNALD_SERVER="+p.URL())
	return p
}

func (s *shop) serve(data string) *journald.Process { return s.use(s.launch(s.account, data, "")) }

// send is a request of the administrator.
func (s *shop) send(method, object, body string) string {
	s.t.Helper()
	client, contentType := s.core, "application/json"
	if strings.HasPrefix(object, "endpointslices") {
		client = s.api.RESTClient()
	}
	if method == http.MethodPatch {
		contentType = "application/merge-patch+json"
	}
	resource, rest, _ := strings.Cut(object, "/")
	answer, err := client.Verb(method).Namespace(s.namespace).Resource(resource).Suffix(rest).
		SetHeader("Content-Type", contentType).SetHeader("Accept", "application/json").Body([]byte(body)).DoRaw(s.t.Context())
	require.NoError(s.t, err, string(answer))
	return string(answer)
}

func (s *shop) addPod(name, ip string) {
	s.send("POST", "pods", `{"metadata": {"name": "`+name+`"},
		"spec": {"containers": [{"name": "c", "image": "c", "ports": [{"name": "http", "containerPort": 8080}]}]}}`)
	s.send("PATCH", "pods/"+name+"/status", `{"status": {"podIP": "`+ip+`", "podIPs": [{"ip": "`+ip+`"}, {"ip": "fd00::1"}],
		"conditions": [{"type": "Ready", "status": "True"}]}}`)
}

func (s *shop) addService(name, group, component, spec string) {
	s.send("POST", "services", fmt.Sprintf(`{"metadata": {"name": %q, "annotations": {"leadership-journal.io/group": %q,
		"leadership-journal.io/leader": %q}}, "spec": {%s "ports": [{"port": 80, "targetPort": "http"}]}}`, name, group, component, spec))
}

func (s *shop) publish(events string) {
	s.t.Helper()
	var err error
	slowly.Until(s.t, "journald stores the events", func() bool {
		_, err = journald.NewClient().Do(s.t.Context(), "POST", s.url+"/v1/events?wait=applied", []byte(s.Expand(events)))
		return err == nil
	}, wait.Last(&err))
}

// elect reports a leader of the component web, with an address that is not its pod's.
func (s *shop) elect(candidate string) {
	s.t.Helper()
	s.sessions++
	term := fmt.Sprintf(`"group": "shop", "component": "web", "candidate": %q, "session": "s%d"`, candidate, s.sessions)
	s.publish(`[{"kind": "grant", "follows": "*", ` + term + `}, {"kind": "confirm", "address": "192.0.2.1", "attempt": 1, ` + term + `}]`)
}

func backends(all ...discoveryv1.EndpointSlice) string {
	if len(all) == 0 {
		return noSlice
	}
	var found []string
	for _, slice := range all {
		for _, e := range slice.Endpoints {
			for _, port := range slice.Ports {
				if e.Conditions.Ready == nil || *e.Conditions.Ready {
					found = append(found, fmt.Sprint(e.Addresses[0], ":", *port.Port))
				}
			}
		}
	}
	return strings.Join(found, " ")
}

func (s *shop) awaitBackends(service, want string) {
	s.t.Helper()
	var have string
	patiently.Until(s.t, fmt.Sprintf("%s has %q", service, want), func() bool {
		list, err := s.api.EndpointSlices(s.namespace).List(s.t.Context(), metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + service})
		require.NoError(s.t, err)
		have = backends(list.Items...)
		return have == want
	}, wait.Last(&have))
}

func (s *shop) awaitEvent(service, reason string) {
	s.t.Helper()
	events := clientset.New(s.t, s.config).CoreV1().Events(s.namespace)
	patiently.Until(s.t, service+" has the Event "+reason, func() bool {
		list, err := events.List(s.t.Context(), metav1.ListOptions{FieldSelector: "involvedObject.name=" + service + ",reason=" + reason})
		return err == nil && len(list.Items) > 0
	})
}

func (s *shop) awaitState(want string) {
	s.t.Helper()
	s.Await("curl -s $JOURNALD_SERVER/v1/groups/shop/components/web", `…"state":"`+want+`"…`)
}

func TestServiceFollowsObservedAndManagedLeaders(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.serve(t.TempDir())
	first, second := s.start(stockManager).awaitLead(), s.start(manager)
	s.Follow(docpage.Read(t, root+"docs/guides/targets.md", "Annotate a Service"))
	s.awaitBackends("billing", "10.1.0.1:8080")
	first.terminate()
	s.awaitBackends("billing", "10.1.0.2:8080")
	second.awaitLead().terminate()
	s.awaitBackends("billing", "")
	require.NotContains(t, s.Run("curl -s $JOURNALD_SERVER/v1/groups/shop"), "drift")

	s.addService("jobs", "jobs-1", "beat", `"clusterIP": "None",`) // such a Service has both families
	s.awaitEvent("jobs", "UnknownElection")
	program.Agent(t, "--config", writeConfig(t, `{server: "`+s.url+`", group: jobs-1, components: [beat], candidate: billing-2, address: a,
  election: managed, probe: {paths: [`+t.TempDir()+`]}, hooks: {onGranted: {command: [/bin/true]}, onRevoked: {command: [/bin/true]}}}`))
	s.awaitBackends("jobs", "10.1.0.2:8080 fd00::1:8080")
}

func TestServiceIgnoresANamesake(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.serve(t.TempDir())
	s.addService("billing", "", "leases/billing", "")
	leader := s.start("-plain -stock -lease 2m").awaitLead()
	s.awaitBackends("billing", "10.1.0.1:8080")
	leader.kill()
	s.send("DELETE", "pods/billing-1", "{}")
	s.addPod("billing-1", "10.1.0.9")
	for _, label := range []string{`"blue"`, "null"} { // each write shows that journald has seen the new pod
		s.send("PATCH", "services/billing", `{"metadata": {"labels": {"team": `+label+`}}}`)
		slowly.Until(t, "the slice has the labels", func() bool { return strings.Contains(s.send("GET", billingSlice, ""), "blue") == (label != "null") })
		require.NotContains(t, s.send("GET", billingSlice, ""), "targetRef")
	}

	s.replicas = nil // the next one has the same identity, and so continues the term
	s.start("-plain -stock").awaitLead()
	s.awaitBackends("billing", "10.1.0.9:8080")
}

func TestServiceBesideAnUnreadableNamespace(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.settings = strings.Replace(s.settings, "true, namespaces: [", "true, namespaces: [gone, ", 1)
	s.serve(t.TempDir())
	s.elect("billing-1")
	s.addService("billing", "", "web", "")
	s.awaitBackends("billing", "10.1.0.1:8080")
	s.Await("journald check || true", "…1 of 2 namespaces…")
	s.Run("kubectl -n shop auth can-i create endpointslices.discovery.k8s.io --subresource restricted --as system:serviceaccount:shop:journald")
}

func TestServiceFollowsItsPodAndIsRepaired(t *testing.T) {
	t.Parallel()
	s, data := newShop(t), t.TempDir()
	server := s.serve(data)
	s.elect("billing-1")
	s.addService("billing", "", "web", "")
	s.awaitBackends("billing", "10.1.0.1:8080")

	s.send("PATCH", "pods/billing-1/status", `{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}`)
	s.awaitBackends("billing", "")
	s.send("DELETE", "pods/billing-1", "{}")
	s.addPod("billing-1", "10.1.0.9")
	s.elect("billing-1")
	s.awaitBackends("billing", "10.1.0.9:8080")
	s.send("PATCH", "services/billing", `{"spec": {"ports": [{"port": 80, "targetPort": 9090}]}}`)
	s.awaitBackends("billing", "10.1.0.9:9090")
	s.awaitState("in-sync")
	require.NotContains(t, s.Run("curl -s $JOURNALD_SERVER/v1/groups/shop"), "drift")

	for _, edit := range [][2]string{
		{"PATCH", `{"endpoints": [{"addresses": ["10.1.0.2"]}]}`}, {"PATCH", `{"metadata": {"labels": null}}`}, {"DELETE", "{}"},
	} {
		s.send(edit[0], billingSlice, edit[1])
		s.awaitBackends("billing", "10.1.0.9:9090")
		s.awaitState("in-sync")
	}
	s.Await("curl -s $JOURNALD_SERVER/v1/groups/shop", "…drift…")

	// A restart keeps the target, and finds what has changed meanwhile.
	const policies = "curl -s $JOURNALD_SERVER/v1/events?kind=policy | grep -o leadership.policy.v1"
	before := s.Run(policies)
	server.Terminate(time.Minute)
	s.send("DELETE", "pods/billing-1", "{}")
	s.serve(data)
	s.awaitBackends("billing", "")
	s.elect("billing-2")
	s.awaitBackends("billing", "10.1.0.2:9090")
	require.Equal(t, before, s.Run(policies))

	// A higher sequence fences journald off, until it is gone.
	s.send("PATCH", billingSlice, `{"metadata": {"annotations": {"leadership-journal.io/sequence": "1000000"}}}`)
	s.addPod("billing-1", "10.1.0.1")
	s.elect("billing-1")
	s.awaitState("drifted")
	s.awaitBackends("billing", "10.1.0.2:9090")
	s.send("DELETE", billingSlice, "{}")
	s.awaitBackends("billing", "10.1.0.1:9090")

	s.send("PATCH", "services/billing", `{"metadata": {"annotations": null}}`)
	s.awaitBackends("billing", noSlice)
	s.Await(`rows=$(journald diff shop --all) && [[ $rows != *service.* ]]`, "")
	s.Run("journald verify")
}

func TestServiceIsToldWhatIsWrong(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.serve(t.TempDir())
	s.elect("billing-1")
	s.addService("billing", "", "web", "")
	for reason, c := range map[string][3]string{
		"InvalidAnnotation": {"", "a b", ""},
		"GroupNotAllowed":   {"bank", "web", ""},
		"HasSelector":       {"", "web", `"selector": {"app": "billing"},`},
		"ExternalName":      {"", "web", `"type": "ExternalName", "externalName": "example.org",`},
	} {
		name := strings.ToLower(reason)
		s.addService(name, c[0], c[1], c[2])
		s.awaitEvent(name, reason)
		s.awaitBackends(name, noSlice)
	}

	s.awaitBackends("billing", "10.1.0.1:8080")
	s.elect("billing-3")
	s.awaitEvent("billing", "NoPod")
	s.awaitBackends("billing", "")
	s.awaitState("failing")
	s.addPod("billing-3", "10.1.0.3")
	s.awaitBackends("billing", "10.1.0.3:8080")
	s.awaitState("in-sync")

	s.send("PATCH", "services/billing", `{"spec": {"ports": [{"port": 80, "targetPort": "grpc"}]}}`)
	s.awaitEvent("billing", "NoPort")
	s.send("POST", "endpointslices", `{"metadata": {"name": "old", "labels": {"kubernetes.io/service-name": "billing"}},
		"addressType": "IPv4", "endpoints": [{"addresses": ["10.1.0.2"]}], "ports": [{"port": 1}]}`)
	s.awaitEvent("billing", "ForeignEndpoints")
}

func TestServiceKeepsItsSliceBesideAnotherJournal(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	owner := s.serve(t.TempDir())
	s.elect("billing-1")
	s.addService("billing", "", "web", "")
	s.awaitBackends("billing", "10.1.0.1:8080")
	owner.Kill()

	s.serve(t.TempDir())
	s.elect("billing-2")
	s.awaitEvent("billing", "WriteRefused")
	s.send("PATCH", "services/billing", `{"metadata": {"annotations": {"leadership-journal.io/group": "bank"}}}`)
	s.awaitEvent("billing", "GroupNotAllowed") // it follows the sweep
	s.awaitBackends("billing", "10.1.0.1:8080")
}

func isSliceWrite(r *http.Request) bool {
	return kubeenv.Writes(r) && strings.Contains(r.URL.Path, "endpointslices")
}

func TestServiceSurvivesFailedWrites(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	proxy := kubeenv.NewHTTPFaults(t, s.account)
	s.use(s.launch(proxy.Config(), t.TempDir(), ""))
	s.addService("billing", "", "web", "")
	for _, isApplied := range []bool{false, true} {
		failOnce := func(change func()) {
			var writes atomic.Int64
			isFirst := func(r *http.Request) bool { return isSliceWrite(r) && writes.Add(1) == 1 }
			proxy.Set(kubeenv.Fault{Match: isFirst, Applied: isApplied, Status: http.StatusInternalServerError})
			change()
			patiently.Until(t, "a write fails", func() bool { return writes.Load() > 0 })
		}
		failOnce(func() { s.elect("billing-1") })
		s.awaitBackends("billing", "10.1.0.1:8080")
		failOnce(func() {
			s.publish(fmt.Sprintf(`{"kind": "revoke", "group": "shop", "component": "web", "session": "s%d", "reason": "lost"}`, s.sessions))
		})
		s.awaitBackends("billing", "")
		s.awaitState("in-sync")
	}
	proxy.Set(kubeenv.Fault{Match: isSliceWrite, Status: http.StatusForbidden})
	s.elect("billing-2")
	s.awaitEvent("billing", "WriteRefused")
}

func TestServiceIgnoresAnInstanceThatWasFrozen(t *testing.T) {
	t.Parallel()
	s, routes := newShop(t), testenv.FreeAddresses(t, 3)
	var members []*journald.Process
	var writes [3]atomic.Int64
	for i, route := range routes {
		proxy := kubeenv.NewHTTPFaults(t, s.account)
		proxy.Set(kubeenv.Fault{Match: func(r *http.Request) bool { return isSliceWrite(r) && writes[i].Add(1) < 0 }})
		members = append(members, s.launch(proxy.Config(), t.TempDir(), fmt.Sprintf(
			`nats: {replicas: 3, cluster: {name: j, listen: %q, routes: ["nats://%s"]}}`, route, strings.Join(routes, `", "nats://`)),
			"--instance", fmt.Sprint("journald-", i)))
	}
	s.use(members[0])
	s.addService("billing", "", "web", "")
	isActive := func(p *journald.Process) bool {
		return strings.LastIndex(p.Output(), "took over") > strings.LastIndex(p.Output(), "stepped down")
	}

	for range pick(1, 5) {
		s.elect("billing-1")
		s.awaitBackends("billing", "10.1.0.1:8080")
		s.awaitState("in-sync")
		var old int
		patiently.Until(t, "an instance acts", func() bool { old = slices.IndexFunc(members, isActive); return old >= 0 })
		members[old].Freeze()
		s.use(members[(old+1)%3])
		s.elect("billing-2")
		s.awaitBackends("billing", "10.1.0.2:8080")

		before, said := writes[old].Load(), len(members[old].Output())
		s.send("DELETE", billingSlice, "{}") // its fence goes with it
		members[old].Thaw()
		patiently.Until(t, "it steps down", func() bool { return strings.Contains(members[old].Output()[said:], "stepped down") })
		s.awaitBackends("billing", "10.1.0.2:8080")
		written := int(writes[old].Load() - before)
		require.LessOrEqual(t, written, strings.Count(members[old].Output()[said:], "took over"), "it may repair only after a new takeover")
	}
}

// TestServiceTimes logs the time from the start of an observed leader to its slice,
// beside a direct write of the slice.
func TestServiceTimes(t *testing.T) {
	if !isFull {
		t.Parallel()
	}
	s := newShop(t)
	s.serve(t.TempDir())
	s.addService("billing", "", "leases/billing", "")
	leader := s.start(manager).awaitLead()
	s.awaitBackends("billing", "10.1.0.1:8080")
	w, err := s.api.EndpointSlices(s.namespace).Watch(t.Context(), metav1.ListOptions{ResourceVersion: "0"})
	require.NoError(t, err)
	defer w.Stop()
	await := func(text string) {
		for seen := []byte{}; !strings.Contains(string(seen), `"`+text+`"`); {
			seen, err = json.Marshal(wait.Receive(t, text, w.ResultChan()).Object)
			require.NoError(t, err)
		}
	}

	var moves, direct []time.Duration
	for i := range pick(1, 15) {
		next := s.start(manager)
		if i > 0 {
			s.addPod(next.name, fmt.Sprint("10.1.0.", i+2))
		}
		start := time.Now()
		s.send("PATCH", billingSlice, `{"metadata": {"annotations": {"mark": "before-`+next.name+`"}}}`)
		await("before-" + next.name)
		direct = append(direct, time.Since(start))

		s.awaitRenewal()
		leader.terminate()
		await(next.name)
		written := time.Now()
		leader = next.awaitLead()
		moves = append(moves, written.Sub(leader.started()))
	}
	t.Logf("new leader to slice: %s; a direct write: %s", summary(moves), summary(direct))
}
