# The tests that run the commands of each section.
README.md:
  Install: [test/release.testReadme]
  Try it: [test/docs.TestReadme, test/docs.TestGuidesShareOneServer]
  What it prevents: [test/docs.TestReadmeIncident]
guides/audit.md:
  Keep a checkpoint and verify: [test/docs.TestAudit]
  Check a month: [test/docs.TestAudit]
  Keys: [test/docs.TestAudit]
  Export and import: [test/docs.TestExport]
  Logs of other systems: [test/docs.TestExport]
guides/druid.md:
  Install: [test/release.testJars, test/integrations/deploy.TestPluginGuides]
  See that it is active: [test/integrations/druidha.testGuide]
  With journald: [test/docs.TestDruid]
guides/fencing.md:
  Fence each transaction: [test/docs.TestFencing]
  After a loss or a restore: [test/docs.TestFencing]
guides/flink.md:
  Install: [test/release.testJars, test/integrations/deploy.TestPluginGuides]
  Reports to journald: [test/docs.TestFlink, test/integrations/flinkha.TestTable]
guides/getting-started.md:
  Start the server: [test/docs.TestGettingStarted]
  Publish a leader: [test/docs.TestGettingStarted]
  Fail over: [test/docs.TestGettingStarted]
  If you have no election yet: [test/docs.TestGettingStarted]
  Kill the leader: [test/docs.TestGettingStarted]
  Clean up: [test/docs.TestGettingStarted]
  With real targets: [test/docs.TestWalkthrough]
  Send a stale event: [test/docs.TestWalkthrough]
  Erase the entry: [test/docs.TestWalkthrough]
  Fail a health check: [test/docs.TestWalkthrough]
  Replay and verify: [test/docs.TestWalkthrough]
  Remove the targets: [test/docs.TestWalkthrough]
guides/history.md:
  Find the failover: [test/docs.TestHistory]
  Ask why: [test/docs.TestHistory]
  See each step: [test/docs.TestHistory]
  Try another policy: [test/docs.TestHistory]
  Scripts: [test/docs.TestOperations]
guides/kubernetes-controller.md:
  controller-runtime: [test/load/operator.TestModuleRaisesNoVersion]
  With journald: [test/load/operator.TestOrdersAndChecks]
guides/lead-from-code.md:
  Server: [test/docs.TestAgent, test/release.testGitURL]
  Go: [test/release.testGitURL]
  Any language: [test/docs.TestAnyLanguage]
  Start an agent: [test/docs.TestAgent]
  Only health checks: [test/docs.TestAgent]
guides/observe.md:
  Kubernetes: [test/integrations/deploy.TestObserveGuide]
  Rights in Kubernetes: [test/integrations/deploy.TestObserveGuide]
  Observe the clusters: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
  After a failover: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
  Earlier failovers: [test/docs.TestPatroni, test/integrations/observe.TestPatroniGuide]
guides/report-a-lock.md:
  Try it: [test/docs.TestReportALock]
  Many locks in one process: [test/docs.TestReportALock]
guides/report-a-role.md:
  Try it: [test/docs.TestRole]
guides/run-a-cron-job.md:
  Try it: [test/docs.TestCronJob]
guides/run-a-program.md:
  Start: [test/faults/run.TestGuide]
  Health checks: [test/faults/run.TestGuide]
  In a pod: [test/faults/run.TestGuide]
  A sidecar: [test/faults/run.TestGuide]
  Clean up: [test/docs.TestGuidesShareOneServer]
guides/targets.md:
  ZooKeeper: [test/docs.TestZooKeeper]
  Turn it on: [test/release/cluster.TestCluster]
  Annotate a Service: [test/load/operator.TestServiceFollowsObservedAndManagedLeaders, test/release/cluster.TestCluster]
  NATS key-value bucket: [test/integrations/observe.TestNATSCommand]
internals/testing.md:
  The suites: [test/chaos.TestLoss, test/chaos.TestEtcd]
  Build a release: [test/release.TestRelease]
operations/backup.md:
  Back up: [test/docs.TestBackup]
  Rehearse a restore: [test/docs.TestBackup]
  Restore a backup: [test/docs.TestBackup]
  Damaged files: [test/docs.TestBackup]
operations/cluster.md:
  Start: [test/docs.TestCluster]
  Lose one: [test/docs.TestCluster]
operations/configure.md:
  The file: [test/docs.TestConfiguration]
operations/deploy-on-kubernetes.md:
  One manifest: [test/integrations/deploy.TestManifestAndKustomize, test/release/cluster.TestCluster]
  Kustomize: [test/integrations/deploy.TestManifestAndKustomize, test/release/cluster.TestCluster]
  Helm: [test/integrations/deploy.TestHelm, test/release/cluster.TestCluster]
  After a refused rollback: [test/release/cluster.TestCluster]
  Grow a volume: [test/release/cluster.TestCluster]
  A signing key from a Secret: [test/release/cluster.TestCluster]
  TLS and identities: [test/integrations/deploy.TestHelmWithIdentities, test/release/cluster.TestCluster]
  A port-forward with TLS: [test/integrations/deploy.TestHelmWithIdentities, test/release/cluster.TestCluster]
operations/install.md:
  Archive: [test/release.TestRelease]
  Debian and Ubuntu: [test/release.TestRelease]
  Fedora and RHEL: [test/release.TestRelease]
  Image: [test/release.TestRelease]
  From a git URL: [test/release.TestRelease]
operations/maintenance.md:
  Move leadership: [test/docs.TestOperations]
  Exclude a candidate, or pause a group: [test/docs.TestOperations]
  Announcing a stop: [test/docs.TestOperations]
  Drain: [test/docs.TestOperations]
  Schedule a transfer: [test/docs.TestOperations]
  Retire a service: [test/docs.TestOperations]
operations/monitoring.md:
  Check everything: [test/docs.TestOperations]
  Add a receiver: [test/docs.TestNotifications]
operations/own-nats.md:
  An account for each identity: [test/docs.TestSecurity]
operations/security.md:
  Start: [test/docs.TestSecurity]
  An agent: [test/docs.TestSecurity]
  Roles: [test/docs.TestSecurity]
  Two teams: [test/docs.TestTwoTeams]
  Verified senders: [test/docs.TestSecurity]
operations/troubleshooting.md:
  Troubleshooting: [test/docs.TestTroubleshooting]
operations/upgrade.md:
  The way forward: [cmd/journald.TestValidateNamesWhatAnUpgradeChangesHere, cmd/journald.TestFinishUpgrade]
reference/api.md:
  Events: [test/integrations/clients.TestExamples]
  Verdicts: [test/integrations/clients.TestExamples]
  Heartbeats: [test/integrations/clients.TestExamples]
  Following a leader: [test/integrations/clients.TestExamples]
  Operator commands: [test/integrations/clients.TestExamples]
  Over NATS: [test/integrations/observe.TestNATSCommand]
