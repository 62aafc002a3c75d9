# Alert rules for Prometheus. journald_alerts_active is 1 once a condition has lasted as long as the policy allows, so these
# rules need no `for`. All instances export the same alerts. The labels cluster, namespace and job tell installations apart,
# and all other labels of a target are passed on, except instance and pod.
groups:
  - name: journald
    rules:
      - record: journald:down
        expr: >-
          group without (instance, pod) (last_over_time(journald_projector_active[1d]))
          unless on (cluster, namespace, job) journald_projector_active == 1
      # An outage of journald is no recovery, so its alerts stay open until an instance is active again.
      # The value is the number of components that share the page.
      - record: journald:alerts_open
        expr: >-
          max without (instance, pod) (journald_page_components or journald_alerts_active) > 0
          or (journald:alerts_open and on (cluster, namespace, job) journald:down)
      - alert: NoLeader
        expr: 'max without (name) (journald:alerts_open{name="NoLeader"})'
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.group }}/{{ $labels.component }} has no leader"
          components: &shared >-
            {{ if gt $value 1.0 }}This alert stands for {{ $value }} components. `journald check {{ $labels.group }}` names those that
            still have it.{{ end }}
          description: >-
            The component should have a leader, but either none is working or each new one soon fails. `journald check {{ $labels.group }}`
            has the cause and the next command. If the service is retired, `journald forget {{ $labels.group }}/{{ $labels.component }}
            --reason ...` ends the election.
      - alert: LeaderUnknown
        expr: 'max without (name) (journald:alerts_open{name="LeaderUnknown"})'
        labels: {severity: critical}
        annotations:
          summary: "journald can't tell whether {{ $labels.group }}{{ with $labels.component }}/{{ . }}{{ end }} has a working leader"
          components: *shared
          description: >-
            journald can't read the lock store that it observes, such as etcd, or can't tell from the lock whether the leader is running.
            When a store is down, its leaders usually stop too. `journald check {{ $labels.group }}` names the elections, and `journald
            status` has the observer's error. After a restore, the leader must instead repeat its grant and confirm.
      - alert: LockAbandoned
        expr: 'max without (name) (journald:alerts_open{name="LockAbandoned"})'
        labels: {severity: warning}
        annotations:
          summary: "The lock of {{ $labels.group }}/{{ $labels.component }} expired long ago"
          components: *shared
          description: >-
            The lock had expired long before journald first saw it, and nobody has taken it since. Start its service again. If the service
            is retired, end the election with `journald forget {{ $labels.group }}/{{ $labels.component }}`.
      - alert: ElectionConflict
        expr: 'max without (name) (journald:alerts_open{name="ElectionConflict"})'
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} can't be recorded"
          description: >-
            An observer has found a lock in this group. But the group is managed by journald, and can't have both kinds of election, so the
            lock's holder is not published. Move the managed components, such as those of `journald run`, to another group, and set
            `election: external` for this group.
      - alert: RunFailed
        expr: 'max without (name) (journald:alerts_open{name="RunFailed"})'
        labels: {severity: critical}
        annotations:
          summary: "The job {{ $labels.group }}/{{ $labels.component }} has not done its work"
          description: >-
            A run has failed or hangs, scheduled runs keep failing to start, or a success is overdue. `journald check
            {{ $labels.group }}` has the cause and the next command. Read the job's log before you repeat the run. The next
            successful run ends the alert.
      - alert: TwoLocks
        expr: 'max without (name) (journald:alerts_open{name="TwoLocks"})'
        labels: {severity: warning}
        annotations:
          summary: "Two systems report into the group {{ $labels.group }}"
          description: >-
            Living candidates of one component contend for different locks, as those of two Flink clusters with one name do. journald shows
            only one of their leaders, and neither counts as the other's standby. `journald check {{ $labels.group }}` names the locks.
            Give each system its own group, with the plug-in's option `journald.group`.
      - alert: CandidateFailing
        expr: 'max without (name) (journald:alerts_open{name="CandidateFailing"})'
        labels: {severity: warning}
        annotations:
          summary: "A candidate in {{ $labels.group }} keeps failing as the leader"
          description: >-
            Until the candidate's cooldown ends, journald elects it only if nobody else can lead. Passing its checks does not change that.
            `journald check {{ $labels.group }}` names it and its error.
      - alert: GrantedUnconfirmed
        expr: 'max without (name) (journald:alerts_open{name="GrantedUnconfirmed"})'
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} has not confirmed its address"
          components: *shared
          description: >-
            A new leader has not confirmed within `confirmWithin`. Until it does, the targets normally keep the previous leader. Check the
            new leader's log. `journald transfer {{ $labels.group }}/{{ $labels.component }} --reason ...` moves leadership to another
            candidate. Add `--force` if the leader hangs.
      - alert: TwoHolders
        expr: 'max without (name) (journald:alerts_open{name="TwoHolders"})'
        labels: {severity: critical}
        annotations:
          summary: "Two processes report that they hold the lock of {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            Both may be working as the leader. `journald check {{ $labels.group }}` names them. Look at the lock itself,
            and stop the process that has lost it. The alert can stay open for 90 s after that. If NoLeader then fires, also restart the
            true holder, or journald may take five minutes to accept it.
      - alert: LowEpoch
        expr: 'max without (name) (journald:alerts_open{name="LowEpoch"})'
        labels: {severity: critical}
        annotations:
          summary: "A fence may refuse the leader of {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            The leader may pass on the sequence of its grant, as clients of 0.8.0 do, after an earlier leader has passed on a higher
            epoch. `journald check {{ $labels.group }}` names it. Upgrade it, or transfer to an upgraded candidate, which ends the alert.
            To go back to old clients for good, stop all candidates, empty your database's table of epochs, and run `journald forget
            {{ $labels.group }}/{{ $labels.component }} --reason ...`.
      - alert: MixedEpochs
        expr: 'max without (name) (journald:alerts_open{name="MixedEpochs"})'
        labels: {severity: warning}
        annotations:
          summary: "Old and new clients share {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            Some candidates pass on epochs, and others may pass on the lower sequences, as clients of 0.8.0 do. A fence refuses those once
            an upgraded one has led. `journald check {{ $labels.group }}` names the candidates to upgrade. The host of a job counts until
            the job has run twice without it.
      - alert: OverlappingTerms
        expr: 'max without (name) (journald:alerts_open{name="OverlappingTerms"})'
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.group }}/{{ $labels.component }} may have two leaders"
          components: *shared
          description: >-
            Either a leader was replaced without reporting that it had stopped, or journald has refused a grant whose sender may still lead.
            `journald history {{ $labels.group }}/{{ $labels.component }}` names the holders. Look at the lock itself, and stop the process
            that does not hold it. The alert clears by itself within `health.window`, even if two processes still act as the leader.
      - alert: LeaderFlapping
        expr: 'max without (name) (journald:alerts_open{name="LeaderFlapping"})'
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.group }}/{{ $labels.component }} changes its leader too often"
          components: *shared
          description: >-
            More terms began within `health.window` than `flapping` allows. `journald history
            {{ $labels.group }}/{{ $labels.component }}` shows why each ended. `journald pause {{ $labels.group }} --reason ...`
            stops journald from electing or replacing leaders.
      - alert: PublishedDrift
        expr: 'max without (name) (journald:alerts_open{name="PublishedDrift"})'
        labels: {severity: warning}
        annotations:
          summary: "A target does not publish the leader of {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            The target has been wrong or unreadable for a minute, or others keep changing it. `journald diff {{ $labels.group }}` compares
            its content with the journal. The alert ends a minute after the repair.
      - alert: LeaderUnpublished
        expr: 'max without (name) (journald:alerts_open{name="LeaderUnpublished"})'
        labels: {severity: critical}
        annotations:
          summary: "Flink publishes no leader of {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            A JobManager keeps renewing the lock, but its address is missing from Flink's ConfigMap (FLINK-40114). Clients find no leader.
            Writing the address there yourself does not help, because Flink erases it. Add the plug-in journald-flink to Flink's lib folder,
            set `onErase: reelect`, or restart the JobManager. `journald describe {{ $labels.group }}/{{ $labels.component }}` shows the
            lock's holder, and when the address disappeared.
      - alert: OrderDropped
        expr: 'max without (name) (journald:alerts_open{name="OrderDropped"})'
        labels: {severity: warning}
        annotations:
          summary: "A command for {{ $labels.group }}/{{ $labels.component }} was not carried out"
          components: *shared
          description: >-
            A transfer found no candidate to take over, was ignored by the leader or was ended by a pause, or a command was not approved in
            time. `journald check` has the reason. Repeat the command if it is still needed. The alert clears after an hour.
      - alert: YieldIgnored
        expr: 'max without (name) (journald:alerts_open{name="YieldIgnored"})'
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} was told to step down and still leads"
          components: *shared
          description: >-
            The agent's onYield hook fails or has no effect. The agent's log has the error. Restart the leader's process, or send a new
            request to step down with `journald transfer {{ $labels.group }}/{{ $labels.component }} --reason ...`.
      - alert: JournalHole
        expr: (journald_applied_sequence offset 1m) > journald_log_last_sequence or resets(journald_log_last_sequence[15m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The journal has lost records"
          description: >-
            {{ $labels.instance }} finds that records which it has already read are missing from the journal, or that the last sequence
            number has gone down. The storage lost acknowledged writes, or was reset to an older state. Stop relying on this journal's
            elections, keep the data directories, and follow "Damaged files" in docs/operations/backup.md.
            `journald verify` lists the faults.
      - alert: SealingStalled
        expr: delta(journald_checkpoint_sequence[15m]) == 0 and delta(journald_log_last_sequence[15m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal grows and gets no checkpoint"
          description: >-
            The newest checkpoint that {{ $labels.instance }} has seen is older than 15 minutes. A record normally gets a checkpoint
            within a minute. Without one, tampering would go undetected. The active instance's log has the reason.
      - alert: RecordParked
        expr: 'delta(journald_parked_records[1d]) > 0'
        labels: {severity: warning}
        annotations:
          summary: "The journal contains a record that can't be read"
          description: >-
            The record is kept and has no effect, so journald may report the wrong leaders. /readyz?verbose on {{ $labels.instance }} names
            the newest such record. If a newer journald wrote it, upgrade this instance. If you have rescued a damaged journal, it may be
            the placeholder for a lost record. Otherwise somebody has published it directly on NATS.
      - alert: ProjectorStale
        expr: >-
          journald:down
          or max without (instance, pod) (journald_projector_lag_seconds) > 30
          or absent_over_time(journald_projector_active[1d])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ if gt $value 30.0 }}The targets fall behind the journal{{ else }}journald is down{{ end }}"
          description: >-
            No instance is active, or an instance has applied none of the new records for 30 s. `journald status` and `/readyz?verbose` of
            each instance have the reason. The alert also fires if Prometheus can't scrape journald. After you uninstall journald, the alert
            lasts up to a day. If that was your last installation, remove these rules.
      - alert: LeaderUnhealthy
        expr: 'max without (name) (journald:alerts_open{name="LeaderUnhealthy"})'
        labels: {severity: critical}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} fails its checks, but stays or keeps returning"
          components: *shared
          description: >-
            The group is paused, an operator has forced a transfer to this leader, or the leader ignores the request to step down. Or it
            does step down, but its elector keeps choosing it again. `journald check {{ $labels.group }}` names the failing check
            and the next command.
      - alert: StandbyUnfit
        expr: 'max without (name) (journald:alerts_open{name="StandbyUnfit"})'
        labels: {severity: warning}
        annotations:
          summary: "A standby in {{ $labels.group }} can't take over"
          description: >-
            It fails its checks, or has died and was not replaced. `journald get candidates` shows the reason. Excluded standbys raise no
            warning.
      - alert: YieldBlocked
        expr: 'max without (name) (journald:alerts_open{name="YieldBlocked"})'
        labels: {severity: critical}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} fails its checks and can't be replaced"
          components: *shared
          description: >-
            No other candidate is eligible, or the component has reached maxYields. `journald transfer {{ $labels.group }}/{{
            $labels.component }} --dry-run --reason ...` lists the reason for each candidate. If all fail the same check, repair their
            shared dependency. If a standby is healthy or has no checks, transfer to it.
      - alert: ObserversSilent
        expr: 'max without (name) (journald:alerts_open{name="ObserversSilent"})'
        labels: {severity: warning}
        annotations:
          summary: "All agents of {{ $labels.group }} are silent"
          description: >-
            All agents stopped reporting at about the same time. That suggests a common cause such as the network, so journald does not
            replace the group's leaders for being silent.
      - alert: LeaderSilent
        expr: 'max without (name) (journald:alerts_open{name="LeaderSilent"})'
        labels: {severity: critical}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} is silent, and may be dead"
          components: *shared
          description: >-
            Its regular heartbeats have stopped, and nobody else is known to lead. Clients keep its address. Check the
            process, its agent and their connection to journald. If the service is retired, `journald forget` ends the election.
      - alert: AgentSilent
        expr: 'max without (name) (journald:alerts_open{name="AgentSilent"})'
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.group }}/{{ $labels.component }}'s leader is silent"
          components: *shared
          description: >-
            The leader still holds its lock, but its health is unknown. Check its agent.
      - alert: TargetFailing
        expr: 'max without (name) (journald:alerts_open{name="TargetFailing"})'
        labels: {severity: critical}
        annotations:
          summary: "A target fails to publish the leader of {{ $labels.group }}/{{ $labels.component }}"
          components: *shared
          description: >-
            The target has named a former leader or nobody for a minute, or refuses writes. journald may lack a right, or the target may
            belong to another journal. `journald describe {{ $labels.group }}/{{ $labels.component }}` has the cause. After a reinstall,
            run `journald adopt`.
      - alert: SoleUnhealthy
        expr: 'max without (name) (journald:alerts_open{name="SoleUnhealthy"})'
        labels: {severity: critical}
        annotations:
          summary: "The leader of {{ $labels.group }}/{{ $labels.component }} fails its checks"
          components: *shared
          description: >-
            It was elected because no healthy candidate was available. `journald get candidates {{ $labels.group }} -o
            wide` lists the candidates.
      - alert: JournalFilling
        expr: max without (instance, pod) (journald_log_bytes) > 0.8 * max without (instance, pod) (journald_log_max_bytes > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal is 80 % full"
          description: >-
            At 95 %, the API refuses routine reports. At 99 %, no new leader can be elected. Enlarge the disk, or raise nats.maxBytes and
            nats.maxStore if they are set. Then restart.
      - alert: JournalFull
        expr: max without (instance, pod) (journald_log_bytes) + 1024 >= 0.99 * max without (instance, pod) (journald_log_max_bytes > 0)
        labels: {severity: critical}
        annotations:
          summary: "The journal is full and refuses changes of leadership"
          description: >-
            Leaders keep working, but can't be replaced. Alerts about components may be missing because they can't be stored. Enlarge the
            disk, or raise nats.maxBytes and nats.maxStore if they are set. Then restart the instances one at a time.
      - alert: MemberAway
        expr: min without (instance, pod) (journald_member_reachable) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The member {{ $labels.member }} is unreachable"
          description: >-
            At least one instance can't reach it, so the next failure may cost the majority. Start it again, or repair the network.
            If its machine is lost, start a replacement. If the replacement has another name, drop the lost member with
            `journald member remove {{ $labels.member | reReplaceAll "^[-=].*|.*[^-A-Za-z0-9_.:].*" "MEMBER" }}`.
            `journald status` shows which members each instance reaches.
      - alert: CopiesMissing
        expr: min without (instance, pod) (journald_copies_reachable - journald_copies_wanted) < 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.stream }} has fewer copies than it should"
          description: >-
            A server with a copy is unreachable, or the copy was never made. `journald status` lists the copies. Bring the
            server back, and in a cluster of three set nats.replicas to 3.
      - alert: CopyBehind
        expr: max without (instance, pod) (journald_copy_lag) > 100
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The copy of {{ $labels.stream }} on {{ $labels.server }} does not keep up"
          description: >-
            The copy has been over 100 writes behind for 5 minutes. That is normal while a new member copies a large journal. Otherwise
            check the disk and the network of this server, and restart no other server meanwhile.
      - alert: StreamLeaderless
        expr: max without (instance, pod) (journald_stream_has_leader) unless on (cluster, namespace, job, stream) journald_stream_has_leader > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No NATS server leads {{ $labels.stream }}"
          description: >-
            The stream accepts no writes until a majority of its servers can reach each other. `journald status` shows which members
            are unreachable.
      - alert: LeasesNotRenewable
        expr: max without (instance, pod) (journald_leases_renewable) unless on (cluster, namespace, job) journald_leases_renewable > 0
        labels: {severity: critical}
        annotations:
          summary: "No lease can be renewed"
          description: >-
            No instance has been able to write a heartbeat for 20 s, longer than a NATS election takes. The leaders of managed
            elections stop. Bring back a majority of the NATS servers; `journald status` shows which members are unreachable.
      - alert: NotObserved
        expr: >-
          max without (name) (journald:alerts_open{name="NotObserved"})
          or (max without (instance, pod) (journald_observer_blind > 0 and journald_observer_blind offset 2m > 0)
          unless on (cluster, namespace, job) journald:alerts_open{name=~"NotObserved|LeaderUnknown"})
        labels: {severity: warning}
        annotations:
          summary: "The elections of {{ or $labels.group $labels.observer }} are not observed"
          description: >-
            The observer can't read these elections. Each affected component that needs a leader also gets a critical alert. Check the
            observed system, and journald's credentials and rights in it. `journald status` has the error.
      - alert: CredentialsUnreadable
        expr: journald_credentials_unreadable > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can't read the files named in {{ $labels.key }}"
          description: >-
            The instance might not have loaded a new certificate or token, and might still accept one that you removed. Its next start will
            fail. Its log names the file and the fault.
      - alert: ReceiverFailing
        expr: max without (instance, pod) (journald_receiver_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The receiver {{ $labels.receiver }} does not accept notifications"
          description: >-
            Its notifications wait in the journal, and are sent when it works again. `journald status` has the cause, and `journald
            notify test` sends a test message.
      - alert: ArchiveBehind
        expr: min without (instance, pod) (journald_archive_lag_seconds) unless on (cluster, namespace, job) journald_archive_lag_seconds <= 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Records have waited over a minute to be archived"
          description: >-
            A restore would lose them. The store is unreachable, full or slow: `journald status` has the cause.
      - alert: ArchiveFailing
        expr: max without (instance, pod) (journald_archive_failing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive is unreachable or damaged, or old records can't be removed from the journal"
          description: >-
            New records may have no backup, and retention frees no space. `journald status` has the cause.
      # These two have the findings of `journald check` about journald itself, except those with a rule above.
      - alert: JournaldDegraded
        expr: >-
          max without (instance, pod) (journald_findings_active{severity="warning",
          name!~"log|projector|members|copies|observers|credentials|notifications|archive|records"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "journald warns of its own trouble: {{ $labels.name }}{{ with $labels.member }} on {{ . }}{{ end }}"
          description: >-
            For example, a disk is filling up, or a certificate expires soon. `journald check` has the cause and the remedy.
      - alert: JournaldFailing
        expr: 'max without (instance, pod) (journald_findings_active{severity="critical", name!~"log|fold|catch-up|active|leases|members"})'
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "journald has a critical fault: {{ $labels.name }}{{ with $labels.member }} on {{ . }}{{ end }}"
          description: >-
            For example, its disk is full, or its stream was edited. Failovers may wait, or records may be lost. `journald check` has the
            cause and the remedy.
