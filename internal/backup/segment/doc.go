// Package segment keeps the records of a journal in a [blob.Store], as objects
// that never change, except for the mark:
//
//	segments/FIRST-LAST-ROOT.zst   up to 65,536 records
//	tails/FIRST-LAST-ROOT.zst      newer records, until a larger object has them
//	views/NAME                     snapshots of the view, with which a restore begins
//	tails/lost-up-to-LAST          an operator has accepted the loss of records
//	tails/set-aside-NAME           hides an object that another journal has written
//	owners/NUMBER-IDENTITY         the mark of the journal that may write
//
// ROOT is the Merkle root of the journal up to LAST. So two writers of one journal
// agree on the names, and no store needs a conditional write. Each object
// continues the tree of the one before it, which shows a missing or foreign one.
//
// An object is a header and up to 1,024 records in each further frame of zstd. The
// header is a skippable frame (RFC 8878, section 3.1.2), so `zstd -dc` prints the
// records, as the lines of an export.
package segment
