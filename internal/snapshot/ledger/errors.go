package ledger

import (
	"fmt"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// remedy is the advice at the end of all errors about a damaged journal.
const remedy = natsconn.HoleRemedy + ". If the seals are wrong and not the journal, " +
	"as after restoring a backup of the journal alone, " +
	"save and then remove the stream " + streamName + " (with the embedded server, move its directory out of the data directory): " +
	"journald then seals the journal again"

// errRecordAltered reports a record that differs from the sealed one.
func errRecordAltered(sequence uint64) error {
	return fmt.Errorf("record %d: %w; %s", sequence, errAltered, remedy)
}

// errTruncated reports sealed records that are missing at the end of the
// journal.
func errTruncated(last, sealed uint64) error {
	return fmt.Errorf("%w: %d to %d are missing, which were sealed; %s",
		journal.ErrHole, last+1, sealed, remedy)
}

// errRootMismatch reports that the first records of the journal don't have the
// root of a checkpoint.
func errRootMismatch(c seal.Checkpoint) error {
	return fmt.Errorf("the first %d records: %w, by the checkpoint of %s; %s",
		c.Size, errAltered, c.Origin, remedy)
}

// errAltered reports a change of the journal. It wraps [journal.ErrHole] as
// well: a view of a changed journal is as wrong as one of an incomplete
// journal.
var errAltered = fmt.Errorf("%w (%w)", seal.ErrAltered, journal.ErrHole)
