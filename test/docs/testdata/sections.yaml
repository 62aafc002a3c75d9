# The tests that run the commands of each section. A section with figures has the
# command that runs its test.
README.md:
  "journald: a leadership journal": [test/docs.TestReadmeIncident]
  Install: [test/release.testReadme]
  See a stale event lose: [test/docs.TestReadmeDemo]
  See a failover: [test/docs.TestReadme]
  See every election of a Kubernetes cluster: [test/integrations/deploy.TestReadme, test/release/cluster.TestCluster]
reference/http-conventions.md:
  Events: [test/integrations/javaclient.TestExamples]
  Orders: [test/integrations/javaclient.TestExamples]
guides/audit.md:
  Audit: [test/docs.TestAudit]
reference/targets.md:
  NATS key-value bucket: [test/integrations/observe.TestNATSCommand]
operations/backup.md:
  Back up: [test/docs.TestBackup]
  Rehearse a restore: [test/docs.TestBackup]
  Check the archive: [test/docs.TestBackup]
  Restore a backup: [test/docs.TestBackup]
  Damaged files: [test/docs.TestBackup]
reference/clients.md:
  Events: [test/integrations/javaclient.TestExamples]
  Verdicts: [test/integrations/javaclient.TestExamples]
  Heartbeats: [test/integrations/javaclient.TestExamples]
  Following a leader: [test/integrations/javaclient.TestExamples]
  Over NATS: [test/integrations/observe.TestNATSCommand]
operations/cluster.md:
  Start: [test/docs.TestCluster]
  Lose one: [test/docs.TestCluster]
operations/configure.md:
  Configuration: [test/docs.TestConfiguration]
guides/druid.md:
  Install: [test/release.testJars, test/integrations/deploy.TestPluginGuides]
  See that it is active: [test/integrations/druidha.testGuide]
  With journald: [test/docs.TestDruid]
guides/health-checks.md:
  An agent beside a process: [test/docs.TestElections]
reference/export.md:
  Export and import: [test/docs.TestExport]
  Logs of other systems: [test/docs.TestExport]
guides/fencing.md:
  Fence each transaction: [test/docs.TestFencing]
  After a restore: [test/docs.TestFencing]
guides/flink.md:
  Install: [test/release.testJars, test/integrations/deploy.TestPluginGuides]
  Reports to journald: [test/docs.TestFlink, test/integrations/flinkha.TestTable]
guides/getting-started.md:
  Start the server: [test/docs.TestGettingStarted]
  Start two candidates: [test/docs.TestGettingStarted]
  Kill the leader: [test/docs.TestGettingStarted]
  Clean up: [test/docs.TestGettingStarted]
guides/explain-a-failover.md:
  History: [test/docs.TestHistory]
  What happened: [test/docs.TestHistory]
  Availability: [test/docs.TestHistory]
  Records: [test/docs.TestHistory]
  Why: [test/docs.TestHistory]
  Another policy: [test/docs.TestHistory]
  Incidents as scenarios: [test/docs.TestHistory]
operations/install.md:
  Archive: [test/release.TestRelease]
  Debian and Ubuntu: [test/release.TestRelease]
  Fedora and RHEL: [test/release.TestRelease]
  Image: [test/release.TestRelease]
  From a git URL: [test/release.TestRelease]
operations/deploy-on-kubernetes.md:
  One manifest: [test/integrations/deploy.TestManifestAndKustomize, test/release/cluster.TestCluster]
  Kustomize: [test/integrations/deploy.TestManifestAndKustomize, test/release/cluster.TestCluster]
  Helm: [test/integrations/deploy.TestHelm, test/release/cluster.TestCluster]
  TLS and identities: [test/integrations/deploy.TestHelmWithIdentities, test/release/cluster.TestCluster]
  A port-forward with TLS: [test/integrations/deploy.TestHelmWithIdentities, test/release/cluster.TestCluster]
reference/nats.md:
  Servers of your own: [test/docs.TestSecurity]
operations/notifications.md:
  Notifications: [test/docs.TestNotifications]
guides/observe.md:
  Observed elections: [test/integrations/deploy.TestObserveGuide]
  Kubernetes: [test/integrations/deploy.TestObserveGuide]
guides/route-to-the-leader.md:
  Turn it on: [test/release/cluster.TestCluster]
  Annotate a Service: [test/load/operator.TestServiceFollowsObservedAndManagedLeaders, test/release/cluster.TestCluster]
guides/kubernetes-controller.md:
  controller-runtime: [test/load/operator.TestModuleRaisesNoVersion]
  With journald: [test/load/operator.TestOrdersAndChecks]
operations/monitoring.md:
  Move leadership: [test/docs.TestOperations]
  Retire a candidate or a component: [test/docs.TestOperations]
  Scripts: [test/docs.TestOperations]
  Monitoring: [test/docs.TestOperations]
guides/patroni.md:
  Observe the clusters: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
  After a failover: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
  Earlier failovers: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
internals/releasing.md:
  Build: [test/release.TestRelease]
guides/run-a-program.md:
  Start: [test/faults/run.TestGuide]
  From cron: [test/faults/run.TestGuide]
  Health checks: [test/faults/run.TestGuide]
  A sidecar: [test/faults/run.TestGuide]
  In a pod: [test/faults/run.TestGuide]
operations/maintenance.md:
  Drain: [test/faults/run.TestGuide]
  Schedule a transfer: [test/faults/run.TestGuide]
reference/scenarios.md:
  Scenarios: [test/docs.TestScenarios]
operations/security.md:
  Start: [test/docs.TestSecurity]
  An agent: [test/docs.TestSecurity]
  Roles: [test/docs.TestSecurity]
  Two teams: [test/docs.TestTwoTeams]
  Verified senders: [test/docs.TestSecurity]
guides/go-service.md:
  Server: [test/docs.TestService]
  Go: [test/release.testGitURL]
  HTTP: [test/docs.TestService]
  Agent: [test/docs.TestService]
internals/testing.md:
  Faults in a cluster: [test/chaos.TestLoss, test/chaos.TestEtcd]
operations/troubleshooting.md:
  Troubleshooting: [test/docs.TestTroubleshooting]
guides/walkthrough.md:
  Start journald: [test/docs.TestWalkthrough]
  Publish a leader: [test/docs.TestWalkthrough]
  Send a stale event: [test/docs.TestWalkthrough]
  Erase the entry: [test/docs.TestWalkthrough]
  Fail a health check: [test/docs.TestWalkthrough]
  Publish with nats.go: [test/docs.TestWalkthrough]
  Replay and verify: [test/docs.TestWalkthrough]
  Clean up: [test/docs.TestWalkthrough]
