// Package ledger seals a journal. It stores the complete tiles of the journal's
// Merkle tree and the newest signed checkpoint (package seal) in a key-value
// bucket beside the journal. With them anybody can show whether a record was
// changed.
//
// No decision depends on seals, and nothing waits for them. The tiles follow
// from the records, so a lost bucket is restored from the journal. Signed
// checkpoints that somebody has kept stay valid. A tile is written only once,
// and a checkpoint is replaced only by one of more records. So two instances
// that are active at the same time do no harm.
//
// The [Sealer] seals the records that the archive's keeper passes to it, on the
// active instance. The [Checker] reads the journal once when an instance
// starts, and finds records that were changed after sealing. The [Prover] makes
// proofs for others.
package ledger
