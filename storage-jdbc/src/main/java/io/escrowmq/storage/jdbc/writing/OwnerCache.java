package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.rows.Heads;

/**
 * The state that the owner of a store knows without querying the database.
 */
public record OwnerCache(
    Heads heads, TailCache tail, DueFloors floors, Buckets buckets, Decisions decisions) {}
