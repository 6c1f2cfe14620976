package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;

/**
 * The caches of the server that owns a store. No other server writes to the store, so the caches
 * need no queries to stay current.
 */
public record OwnerCache(
    QueueHeadCache queueHeadCache,
    TailCache tail,
    DueTimeLowerBounds dueTimeLowerBounds,
    HoldCountCache holdCounts,
    DeletedRowVersions deletedRows,
    BucketRegistry bucketRegistry,
    StoredDecisions decisions) {}
