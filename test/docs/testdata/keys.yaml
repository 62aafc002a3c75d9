# Descriptions of the keys without a comment that can be read apart from the code.
Config.Hosts: Additional `Host` headers to accept on loopback, and from browsers if there are no identities, such as a reverse proxy's name.
ServerTLS.Cert: PEM file with the certificate. It is read again when it changes.
ServerTLS.Key: PEM file with its key.
TLS.CA: PEM file with the authorities for the servers' certificates.
TLS.Cert: PEM file with a client certificate.
TLS.Key: PEM file with its key.
Rule.Role: One of the [roles](../operations/security.md#roles).
Rule.Groups: "The groups to which the rule applies. A name may have one `*`, and [`{namespace}`](../operations/security.md#service-accounts). Default: all."
Rule.Components: The components to which it applies, in the same form.
Log.Format: "`text` or `json`."
NATS.Embedded: Run a NATS server in this process. With `nats.url` the default is false.
NATS.URL: URLs of your own NATS servers, separated by commas.
NATS.Credentials: Credentials file for these servers.
NATS.MaxStore: "The maximum size of all streams together. The default is the size of the data directory plus the free space of its disk at the start, and at least 1 GiB. The default never falls, but you can [set a lower limit](../operations/troubleshooting.md#a-full-journal). One that was set stays when the key is removed."
Cluster.Name: Name of the cluster, the same on all instances.
Kubernetes.Kubeconfig: "Default: the pod's service account, or else the usual kubeconfig."
Kubernetes.Context: "Context of the kubeconfig. Default: the current one."
ZooKeeper.ACL: "Who may change new znodes: everybody (`open`), or only journald's user (`digest`)."
ZooKeeper.Credentials: File with user:password, for `digest`.
ObserveKubernetes.Namespaces: "Namespaces to observe. Default: all."
ObserveKubernetes.Exclude: Names to leave out, such as `test-*`.
ObserveStore.Prefix: Observe the elections below this prefix.
ObserveStore.Group: "The group for the observed elections. Default: the system's name, here `etcd`."
ObserveZooKeeper.Path: Observe the latches below this path.
ObserveStore.Exclude: Subtrees of `prefix` to leave out, such as `locks` or `services/*`.
ObservePatroni.Exclude: Clusters to leave out, such as `test-*`.
ObserveZooKeeper.Exclude: Subtrees of `path` to leave out, such as `locks` or `test-*`.
ObserveZooKeeper.Group: "Group of the elections. Default: `zookeeper`."
ObserveStore.Credentials: "File with user:password."
OIDCAuth.Clients: "The client IDs of other applications that may obtain ID or access tokens for journald's audience. An ID may end with `*`."
ObservePatroni.Store: "`etcd`, `consul` or `zookeeper`."
ObservePatroni.Servers: URLs of etcd or Consul.
ObservePatroni.Credentials: File with user:password for etcd, or with the token for Consul.
ObservePatroni.Group: "One group for all clusters. Default: a group for each."
Services.Enabled: Let [Services follow a leader](../guides/targets.md#route-a-service-to-the-leader).
Services.Namespaces: "Namespaces of these Services. Default: all."
ServicesRule.Namespace: "By default a Service can follow only the group named after its namespace. Services in the namespace named here may also follow `groups`."
ServicesRule.Groups: "The additional groups. A name may end with `*`."
Policy.Election: Another system elects (`external`), or journald does (`managed`).
Policy.Authority: "Where journald learns who leads: from events (`journal`), or from a guarded target (`backend`)."
Policy.OnRevoke: Whether the targets `retain` or `clear` a leader's address when its term is revoked.
Policy.Flapping: "LeaderFlapping fires if more than this many terms begin within `health.window`."
Policy.OnErase: "What happens when the leader's entry disappears from a guarded target. `alert` raises an alert, and `reelect` also forces a new election. `restore` is an old name for `alert`. A map sets this per component."
Health.Period: The time between two runs of the health checks of the [module `kube`](../guides/kubernetes-controller.md). Other checks have their own period, in the agent's file or the candidate's code.
Policy.Handover: "How a leader is made to yield. With `order` (the default), journald tells the leader to step down. With `lock`, journald also takes the Kubernetes lock away from the leader."
Policy.Balance: With `even`, the candidates of a managed group lead equally many components. The default is `none`.
Health.MaxYields: "The maximum number of health failovers of a component within `health.window`."
Health.Window: "The time window for the limits `health.maxYields` and `flapping`."
Health.SilentLeader: Whether a silent leader keeps its term (`hold`) or must `yield`.
Lease.RenewEvery: "The interval of heartbeats. In a managed group, leaders send them more often (every 3 s by default), and standbys less often (every 7.5 s)."
Group.Name: Name of the group.
Target.Kind: One of the [kinds](../guides/targets.md), such as `k8s/lease`.
Target.Layout: Format of the entries, such as `json`, if the kind has several.
Target.Namespace: Namespace in Kubernetes.
Target.Object: Name in Kubernetes. It may contain `{component}`.
Target.Path: Path in ZooKeeper. It may contain `{component}`.
Target.Guarded: "Set this for a ConfigMap that a running Flink writes itself. journald reads the leaders from it and applies `onErase`, but never writes a leader to it."
Notifications.GroupWait: journald collects changes, and sends them as one message once none has arrived for this long. No change waits for others longer than ten times this value.
Target.Observe: "If true, journald only reads this object, and records its election in the journal."
KubernetesAuth.Verify: Verify tokens by a TokenReview (`review`), or with the cluster's public `keys`.
KubernetesAuth.Issuers: "If the API server has several `--service-account-issuer` flags, list all values but the first, separated by commas. Only `verify: keys` needs them."
Limit.Bytes: "Bytes of events and commands per second. A request is refused if it exceeds both this value and 1 MiB."
Limit.To: Names of identities, as in a rule.
Approvals.Orders: The commands that need an [approval](../operations/security.md#approvals), such as `pause` or `forced-transfer`.
Archive.Region: The bucket's region.
Policy.Optional: "The components that may be scaled to zero without an alert. Use `true` for all, or patterns such as `preview-*`."
Observe.Sources: "The systems to observe, such as `kubernetes`. Setting any key of a system, such as `observe.etcd.prefix`, also turns on its observer."
Retention.Keep: "How long records stay in the live journal, at least 10m. Without this key, no record is removed."
Retention.DelistAfter: "How long departed candidates and ended elections stay in the lists before retention delists them. The minimum is 1h, and 0 means no limit."
OIDCAuth.NameClaim: "The claim with a person's name, which rules match as `oidc:NAME`. Unless it is set, an email needs `email_verified`."
OIDCAuth.GroupsClaim: "The claim with a person's groups, which rules match as `oidc-group:NAME`."
Lease.LockDelay: "How long the next election waits after a leader crashes or fails, so that the old leader's in-flight requests can finish."
Receiver.Name: "A unique name, under which journald remembers what it has delivered."
Limit.Watchers: "Concurrent streams and long polls."
Limit.ReadBytes: "Bytes per second that listings, exports and queries about the past may read. Further reads wait."
Cleanup.After: "How long a target's objects stay after `journald forget`, or after their Flink job has finished. At least 1m, or 0 to keep them."
Health.SuccessThreshold: "How many times in a row each check must pass before a candidate is healthy again."
Health.FailureThreshold: "How many times in a row a check must fail before a candidate is unhealthy."
agent.Config.Candidate: The name of the candidate. It must be the same after each start.
agent.Config.Group: The group of the election.
agent.Config.Address: The address at which clients reach the leader.
agent.Config.Properties: They are published with the address.
agent.Role.Kind: "`exec`, `http` or `tcp`. `settings` are those of a check of that kind."
agent.Role.Period: The time between two questions to the program.
agent.Role.Deadline: The longest wait for an answer.
agent.Check.Name: The name under which the results are shown.
agent.Check.Period: The time between two runs.
agent.Check.Deadline: A run that takes longer fails.
agent.Check.OmitOutput: Keeps the output of this check out of the journal and the log.
agent.Settings.Paths: "For `disk`: the directories to check."
agent.Settings.FreePercent: "For `disk`: the least share of free space."
agent.Settings.FreeInodesPercent: "For `disk`: the least share of free inodes."
agent.Settings.WriteProbe: "For `disk`: also write a file."
agent.Settings.URL: "For `http`: the URL to ask."
agent.Settings.Method: "For `http`: the method of the request."
agent.Settings.Status: "For `http`: the status that passes."
agent.Settings.Contains: "For `http`: a text that the body must have."
agent.Settings.CA: "For `http`: PEM file with the authorities for the server's certificate."
agent.Settings.Headers: "For `http`: the headers of the request."
agent.Settings.Address: "For `tcp`: the host and port to connect to."
agent.Settings.Command: "For `exec`: the program and its arguments."
agent.Settings.Dir: "For `exec`: the working directory."
agent.Settings.Env: "For `exec`: additional environment variables."
agent.Settings.Number: "For `progress`: a file with a number that must change."
agent.Settings.File: "For `progress`: a file that must be written."
agent.Settings.Within: "For `progress`: the number of periods in which that must happen."
agent.Probe.Paths: The directories to write to before each renewal of the lease.
agent.Probe.Off: Renew the lease without a write to the disk.
agent.Action.Command: The program and its arguments.
agent.Action.Timeout: "The longest time for the hook. Default: 10s."
agent.Request.URL: The URL to which the notice is sent.
agent.Request.Method: "Default: POST."
agent.Check.Kind: "`disk`, `http`, `tcp`, `exec` or `progress`."
agent.Config.Election: "`external` or `managed`, as in the group's policy."
agent.Config.Server: "URLs of journald, or of the journal's NATS servers, separated by commas."
