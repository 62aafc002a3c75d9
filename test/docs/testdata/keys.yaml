# Descriptions of the keys without a comment that can be read apart from the code.
Config.Hosts: Additional `Host` headers to accept on loopback, such as a reverse proxy's name.
ServerTLS.Cert: PEM file with the certificate. It is read again when it changes.
ServerTLS.Key: PEM file with its key.
TLS.CA: PEM file with the authorities for the servers' certificates.
TLS.Cert: PEM file with a client certificate.
TLS.Key: PEM file with its key.
Rule.Role: One of the [roles](../operations/security.md#roles).
Rule.Groups: "Groups of the rule. A name may end with `*`. Default: all."
Rule.Components: Components of the rule, in the same form.
Log.Format: "`text` or `json`."
NATS.Embedded: Run a NATS server in this process. With `nats.url` the default is false.
NATS.URL: URLs of your own NATS servers, separated by commas.
NATS.Credentials: Credentials file of a user of these servers.
Cluster.Name: Name of the cluster, the same on all instances.
Kubernetes.Kubeconfig: "Default: the pod's service account, or else the usual kubeconfig."
Kubernetes.Context: "Context of the kubeconfig. Default: the current one."
ZooKeeper.ACL: "Everybody may change new znodes (`open`), or journald's user only (`digest`)."
ZooKeeper.Credentials: File with user:password, for `digest`.
ObserveKubernetes.Namespaces: "Namespaces to observe. Default: all."
ObserveKubernetes.Exclude: Names to leave out, such as `test-*`.
ObserveStore.Prefix: The elections are the keys below it.
ObserveStore.Group: "Group of the elections. Default: the name of the store."
ObserveZooKeeper.Path: The elections are the latches below it.
ObserveStore.Exclude: Paths below `prefix` to leave out with all their keys, such as `locks` or `services/*`.
ObservePatroni.Exclude: Clusters to leave out, such as `test-*`.
ObserveZooKeeper.Exclude: Paths below `path` to leave out with all their znodes, such as `locks` or `test-*`.
ObserveZooKeeper.Group: "Group of the elections. Default: `zookeeper`."
ObservePatroni.Store: "`etcd`, `consul` or `zookeeper`."
ObservePatroni.Servers: URLs of etcd or Consul.
ObservePatroni.Credentials: File with user:password for etcd, or with the token for Consul.
ObservePatroni.Group: "One group for all clusters. Default: a group for each."
Services.Enabled: Let [Services follow a leader](../guides/route-to-the-leader.md).
Services.Namespaces: "Namespaces of these Services. Default: all."
ServicesRule.Namespace: A namespace whose Services may follow further groups.
ServicesRule.Groups: These groups. A name may end with `*`.
Policy.Election: Another system elects (`external`), or journald does (`managed`).
Policy.Authority: Targets follow the `journal`, or the journal follows the `backend`.
Policy.OnRevoke: "`retain` or `clear` the address at a revoke."
Policy.Flapping: More terms within `health.window` raise LeaderFlapping.
Policy.OnErase: "`alert` or `reelect` if a guarded system erases its leader, or a map of them by component. The default, `restore`, is another name for `alert`."
Health.Period: Ignored, and accepted only so that existing files stay valid. Each check has its own period, in the agent's file or in the candidate's code.
Policy.Handover: A leader that must yield gets an `order` (default), or also loses its Kubernetes `lock`.
Policy.Balance: With `even`, the candidates of a managed group lead equally many components. The default is `none`.
Health.MaxYields: Limit of a component's yields for health reasons within `window`.
Health.Window: The time in which yields and terms are counted.
Health.SilentLeader: A silent leader may `hold` its term, or must `yield`.
Lease.RenewEvery: Time between two heartbeats. In a managed group a leader renews after 0.6 of it, and a standby after 1.5.
Group.Name: Name of the group.
Target.Kind: One of the [kinds](targets.md), such as `k8s/lease`.
Target.Layout: Format of the entries, such as `json`, if the kind has several.
Target.Namespace: Namespace in Kubernetes.
Target.Object: Name in Kubernetes. It may contain `{component}`.
Target.Path: Path in ZooKeeper. It may contain `{component}`.
KubernetesAuth.Verify: By a TokenReview (`review`), or with the cluster's public `keys`.
Limit.To: Names of identities, as in a rule.
Approvals.Orders: Kinds of orders that need an [approval](../operations/security.md#approvals), or `forced-transfer`.
Archive.Region: The bucket's region.
Policy.Optional: The components that need no leader while none of their candidates runs. It is `true` for all, or has patterns such as `preview-*`. It takes effect once the [upgrade is finished](../operations/upgrade.md).
