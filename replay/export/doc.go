// Package export writes a journal to a file of its own, and reads such files
// back.
//
// The format is meant to be kept for years: lines of JSON that any tool can
// read, with the hashes that show whether they were changed. The same journal,
// with the same [Options], always gives the same bytes. Without the spaces:
//
//	{"journald":"export/v2","first":1,"last":N}
//	{"sequence":1,"time":"…","subject":"…","event":{…}}         a stored message that is JSON on one line, unchanged
//	{"sequence":2,"time":"…","subject":"…","raw":"<base64>"}    any other message
//	{"tile":0,"index":0,"hashes":"<base64>"}                    after each 256 records: their leaf hashes (package seal)
//	{"tile":1,"index":0,"hashes":"<base64>"}                    after each 256 tiles: the hashes above them; and so on
//	{"tail":N,"hashes":"<base64>"}                              leaf hashes of the last records, if they fill no tile
//	{"crc32c":"<hex>"}                                          after each tile or tail: of all lines since the last checksum
//	{"end":N,"treeSize":N,"rootHash":"…","viewHash":"…","checkpoint":"…","key":"…","sha256":"…"}
//
// A subject that is not plain ASCII is in base64, as "subject64". The
// checkpoint is a signed note of exactly these records, if the exporter has a
// key.
//
// With [Options.Redact] the first line has "redacted", and the last one
// only the time "until" in place of the checkpoint. A record that was changed states its new leaf hash, as
// "leaf". The sha256 in the last line covers all lines that no leaf
// hash covers: the first line, the changed records, and the last line.
//
// A [Reader] accepts only the exact bytes that a [Writer] writes, and names the
// place where an edited or truncated file differs. Only a checkpoint from
// another source shows that somebody edited a file and computed all hashes
// again. [Reader.EachFast] checks the checksums alone, in two thirds of the
// time. Files of version 1, which had no checksums, can be read as well.
package export
