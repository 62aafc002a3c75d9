package natsconn

// HoleRemedy tells operators how to repair a journal with missing or altered records. The
// reader that notices them may have a good copy itself.
const HoleRemedy = "don't go on from here, and delete nothing: in a cluster only one copy may be damaged, not always this one. " +
	"An embedded member repairs its own when it is restarted. Restore a backup only if no copy is whole; " +
	`see "Damaged files" in docs/operations/backup.md`

// LossRemedy tells operators how to go on when NATS has removed records.
const LossRemedy = "unless another server has a whole copy, start again with `journald restore`; " +
	`see "Lost records" in docs/operations/own-nats.md`
