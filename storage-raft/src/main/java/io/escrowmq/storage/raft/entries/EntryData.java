package io.escrowmq.storage.raft.entries;

/**
 * The bytes of an entry, which must not be modified, and whether {@link EntryLog#marked} should
 * list the entry.
 */
@SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
public record EntryData(byte[] bytes, boolean marked) {}
