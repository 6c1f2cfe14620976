package io.escrowmq.storage.commitlog.replica;

/**
 * Describes a checkpoint of a member's store. A Raft snapshot contains this description instead of
 * the store's data.
 *
 * @param storeId the random id of the store; 0 if the store has no frames
 * @param entry the last entry in the checkpoint
 * @param end the log position after that entry
 * @param first the first log position that the member has
 */
public record ReplicaCheckpoint(long storeId, EntryId entry, long end, long first) {}
