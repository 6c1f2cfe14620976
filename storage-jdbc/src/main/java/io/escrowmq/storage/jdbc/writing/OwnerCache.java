package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.rows.QueueHeadCache;

/** The state that the owner of a store knows without querying the database. */
public record OwnerCache(
    QueueHeadCache queueHeadCache,
    TailCache tail,
    DueTimeLowerBounds dueTimeLowerBounds,
    BucketRegistry bucketRegistry,
    StoredDecisions decisions) {}
