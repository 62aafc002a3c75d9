// Package kv shows the leaders of all groups in a NATS key-value bucket, where
// any NATS client can read and watch them. It needs no configuration.
//
// The bucket has one key for each component, <group>.<component>, with both
// names escaped as in subjects but with = for %. A write is conditional on the
// key's revision, and refused if the key has a higher sequence. A withdrawn
// leader is null, so that the sequence stays as the fence. Only the key of a
// delisted component is deleted.
//
// The server syncs its disk once for each message, or once for an atomic batch.
// So a single write is sent at once, and the writes that arrive until it is
// stored become the next batch. Each of them is acknowledged with the whole
// batch.
package kv
