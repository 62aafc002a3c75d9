package api

// The names of the findings about journald itself. Their comments are the entries of the runbook.
const (
	// FindingJournald is what `journald check` itself reports if it gets no answer. Check the instances, `--server` and your credentials.
	FindingJournald = "journald"
	// FindingActive is critical if no instance has been active for 20 s. Start the instances, and bring back a majority.
	FindingActive = "active"
	// FindingLeases is critical if no lease could be renewed for 20 s, so managed leaders stop. Bring back a majority.
	FindingLeases = "leases"
	// FindingDecisions is critical if the active instance could store no decision for 20 s, so failovers wait.
	FindingDecisions = "decisions"
	// FindingLog warns if the journal is 80 % full. It is critical if the journal is full or can't be reached.
	FindingLog = "log"
	// FindingAppends warns if nothing can be stored. It is critical if full disks stop the elections.
	FindingAppends = "appends"
	// FindingDisk warns if the disk of the data or the archive is low on room or inodes, or fills up steadily.
	FindingDisk = "disk"
	// FindingRoom warns if the journal outgrows a smaller member. Enlarge that one.
	FindingRoom = "room"
	// FindingCertificate warns if one of journald's certificates is not valid yet, or has under a sixth of its life and 14 days left.
	// It is critical if `tls.cert` is not valid now. Replace the files, which needs no restart.
	FindingCertificate = "certificate"
	// FindingToken warns likewise of a JWT of journald's own, in NATS credentials, a kubeconfig or a receiver's `tokenFile`.
	FindingToken = "token"
	// FindingCredentials warns if a file with certificates or tokens can't be read in full, so the next start would fail.
	FindingCredentials = "credentials"
	// FindingRefusals warns if known clients keep being refused. Correct their credentials or the rules.
	FindingRefusals = "refusals"
	// FindingMembers warns if a member is unreachable, and is critical without a majority.
	FindingMembers = "members"
	// FindingCopies warns if a copy of the journal is missing.
	FindingCopies = "copies"
	// FindingRoutes warns if a route of the cluster leads to another journal.
	FindingRoutes = "routes"
	// FindingFold is critical if this instance's view is behind the journal, which makes it unready.
	FindingFold = "fold"
	// FindingCatchUp is critical until this instance's copies have caught up after its start, which makes it unready.
	FindingCatchUp = "catch-up"
	// FindingProjector warns if this instance can't store its takeover.
	FindingProjector = "projector"
	// FindingStream is critical if the journal's stream was edited or has lost records. Its text has the command that repairs a
	// setting.
	FindingStream = "stream"
	// FindingData is critical if the data directory was deleted while journald runs.
	FindingData = "data"
	// FindingDamage is critical if a read has met a damaged record, until every copy can read it. See "Damaged files" in
	// docs/operations/backup.md.
	FindingDamage = "damage"
	// FindingRepair warns for a day after a start has repaired damaged files.
	FindingRepair = "repair"
	// FindingNATSLimit warns if your own NATS servers have refused journald a consumer or a bucket. Raise their limit.
	FindingNATSLimit = "nats-limit"
	// FindingPassive is critical if this journal is a passive copy. See "One owner" in docs/operations/backup.md.
	FindingPassive = "passive"
	// FindingOtherJournal warns for an hour after a client has shown that it was served from records that this journal lacks.
	FindingOtherJournal = "other-journal"
	// FindingRebuild is critical if the start of retention is stuck. See "Retention" in docs/operations/backup.md.
	FindingRebuild = "rebuild"
	// FindingArchive warns if the archive fails, or is over a minute behind.
	FindingArchive = "archive"
	// FindingRecords warns if a record of the last day can't be decoded.
	FindingRecords = "records"
	// FindingDurability warns if your own NATS servers are not known to sync each write. Set `nats.systemCredentials` or
	// `nats.assumeSync`.
	FindingDurability = "durability"
	// FindingObservers warns if an observer can't read its store.
	FindingObservers = "observers"
	// FindingServices warns if Kubernetes' Services can't be read.
	FindingServices = "services"
	// FindingBucket warns if the bucket `leaders` stays out of sync, and is critical after a minute with a former leader.
	FindingBucket = "bucket"
	// FindingNotifications warns if a receiver fails, or has rejected a notification.
	FindingNotifications = "notifications"
	// FindingReload warns if a reload has failed, or a changed key needs a restart.
	FindingReload = "reload"
	// FindingConfiguration warns if the instance was started without its configuration file.
	FindingConfiguration = "configuration"
	// FindingStalls warns if the instance has stalled twice within 10 minutes, as on an overloaded host.
	FindingStalls = "stalls"
	// FindingClock warns if the clocks of two instances, or yours and journald's, differ, or one has stepped within the last hour.
	FindingClock = "clock"
)
