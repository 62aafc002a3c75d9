package upgrade

// release is the first one with a version of the rules.
type release struct {
	version string
	changes []string // without those that a later release has replaced
}

// releaseOf knows the rules that a journal keeps until its upgrade is finished.
func releaseOf(rules int) release {
	return map[int]release{
		7: {version: "0.4.0"},
		8: {version: "0.5.0", changes: []string{
			"A term of an external election counts as led only from its confirm, so a publisher that never confirms raises NoLeader.",
			"The objects of targets get this journal as their owner, and other journals leave them alone.",
			"The objects of forgotten elections and finished Flink jobs are deleted after cleanup.after, earlier ones too.",
			"Two processes that report one lock raise TwoHolders, and a target that keeps a former leader raises TargetFailing.",
		}},
		9: {version: "0.6.0", changes: []string{
			"A service that stops from now on raises NoLeader, even after an orderly shutdown. " +
				"Retire it with `journald forget`, or list it in policy.optional.",
			"An unhealthy leader that stays pages after leaderlessAfter, and NoSuccessor is no longer raised.",
			"An observer that can't tell who leads raises the critical LeaderUnknown after staleAfter.",
			"A job pages if it gets no run for two periods, starts on no host, or misses its deadline.",
			"An observed lock in ZooKeeper, etcd or Consul is an election once it was held for a minute. " +
				"Long mutexes need the observer's exclude.",
			"An observed Patroni cluster is led only while its keys show a running primary.",
		}},
		10: {version: "0.7.0", changes: []string{
			"`journald mute` can announce maintenance.",
			"Quick handovers between running processes are no crash loop, and a standby's visit to a finished service pages nobody.",
			"A leader that falls silent during an open page raises no second one, and no page influences an election.",
			"The next leaders of lock reports and campaigns count as ready, so that a load balancer's health check finds them.",
			"A * at the end of a pattern in policy.optional also matches slashes, so preview-* covers preview-7/web.",
			"A service's watch without a sequence is no drift if it has seen the right entry.",
			"A single instance hands over faster in small groups.",
		}},
	}[rules]
}
