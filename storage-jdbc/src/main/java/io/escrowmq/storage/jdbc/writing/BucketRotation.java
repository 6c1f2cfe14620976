package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.Visible;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.storage.jdbc.buckets.BucketLimits;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the bucket (table partition) that receives the next messages. Each bucket covers a
 * range of positions, and the following bucket is created ahead of time. To switch, a group commit
 * skips to the first position of that bucket, so no commit spans two buckets and an old bucket gets
 * no more rows. If the next bucket cannot be created, the current one stays in use. Used by the
 * writer thread only.
 */
final class BucketRotation {

  private static final Logger LOG = LoggerFactory.getLogger(BucketRotation.class);

  /**
   * A bucket with fewer messages is not rotated because of its age. Its messages are deleted
   * individually.
   */
  private static final long MIN_MESSAGES_FOR_AGE = 2_000;

  private static final long RETRY_NS = 10_000_000_000L;

  private final BucketRegistry bucketRegistry;
  private final BucketTables tables;
  private final BucketLimits limits;
  private final boolean allowed;
  private @Nullable JdbcBucket active;
  private long activeBytes;
  private long oldestMs = -1;
  private long newestMs = -1;
  private @Nullable Long retryAtNs;
  private boolean warned;

  private BucketRotation(BucketRegistry bucketRegistry, Handle handle, boolean allowed) {
    this.bucketRegistry = bucketRegistry;
    this.tables = new BucketTables(handle);
    this.limits = bucketRegistry.limits();
    this.allowed = allowed;
  }

  /** Reads the existing buckets and publishes them. */
  static BucketRotation begin(
      Handle handle, SqlDialect dialect, BucketRegistry bucketRegistry, long lastPosition) {
    BucketTables tables = new BucketTables(handle);
    boolean allowed = dialect.partitions() && tables.mayChange();
    bucketRegistry.publish(dialect.partitions() ? tables.read() : List.of(), allowed);
    // Invalidate the cached bucket summaries, because another server may have deleted messages
    // since this server's last session.
    bucketRegistry.deleted();
    BucketRotation rotation = new BucketRotation(bucketRegistry, handle, allowed);
    Optional<JdbcBucket> active = bucketRegistry.of(lastPosition + 1);
    if (active.isPresent()) {
      rotation.loadActive(handle, active.get());
    }
    return rotation;
  }

  private void loadActive(Handle handle, JdbcBucket bucket) {
    active = bucket;
    activeBytes = tables.bytes(bucket);
    // A bucket that is never replaced can begin with any number of deleted rows.
    if (allowed) {
      oldestMs = storeMs(handle, bucket, "asc");
      newestMs = storeMs(handle, bucket, "desc");
    }
  }

  private static long storeMs(Handle handle, JdbcBucket bucket, String order) {
    return handle
        .select(
            "select store_ms from %s order by position %s fetch first 1 rows only"
                .formatted(bucket.messages(), order))
        .mapTo(long.class)
        .findFirst()
        .orElse(-1L);
  }

  /**
   * If the current bucket is full and the next one exists, advances the last position in {@code
   * counters}, so that the coming group commit writes to the next bucket.
   */
  void rotateIfFull(StoreCounters counters) {
    JdbcBucket current = active;
    if (current != null
        && reached(counters, 1)
        && bucketRegistry.of(current.end()).isPresent()
        && counters.lastPosition < current.end() - 1) {
      counters.lastPosition = current.end() - 1;
    }
  }

  /** Accounts for the messages of a committed group. */
  void written(GroupOverlay group) {
    for (Visible visible : group.visible) {
      JdbcBucket current = active;
      if (current != null && !current.contains(visible.position())) {
        active = bucketRegistry.of(visible.position()).orElse(null);
        activeBytes = 0;
        oldestMs = -1;
      }
      activeBytes += bytes(group, visible);
      oldestMs = oldestMs < 0 ? visible.storeMs() : oldestMs;
      newestMs = visible.storeMs();
    }
  }

  private static long bytes(GroupOverlay group, Visible visible) {
    if (visible.message() != null) {
      return visible.message().fields().sizeBytes();
    }
    IdState id = visible.hold() == null ? null : group.ids.get(visible.hold());
    return id == null || id.heldBefore == null ? 0 : id.heldBefore.sizeBytes();
  }

  /** Creates the next bucket in a separate transaction, once the current bucket is half full. */
  void createNextIfDue(WriterSession session, long nowNs) throws SQLException {
    JdbcBucket current = active;
    if (current == null
        || !allowed
        || !reached(session.counters(), 2)
        || bucketRegistry.of(current.end()).isPresent()
        || (retryAtNs != null && nowNs - retryAtNs < 0)) {
      return;
    }
    JdbcBucket next = current.next();
    try {
      StoreCounters counters = session.counters().copy();
      session.write(counters);
      tables.create(next);
      session.commit(counters);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        throw e;
      }
      session.rollback();
      retryAtNs = nowNs + RETRY_NS;
      if (!warned) {
        warned = true;
        LOG.warn(
            "table {} cannot be created; messages are still written to {}, and the creation"
                + " will be retried: {}",
            next.messages(),
            current.messages(),
            SqlFailure.firstLine(e));
      }
      return;
    }
    warned = false;
    retryAtNs = null;
    List<JdbcBucket> all = new ArrayList<>(bucketRegistry.all());
    all.add(next);
    bucketRegistry.publish(all, true);
  }

  /**
   * Whether the active bucket has reached its limit of bytes, positions or time, divided by {@code
   * parts}: 1 tests for a full bucket, and 2 for a half-full one.
   */
  private boolean reached(StoreCounters counters, int parts) {
    JdbcBucket current = active;
    if (current == null) {
      return false;
    }
    long used = counters.lastPosition + 1 - current.first();
    return activeBytes >= limits.bytes(counters.visibleBytes) / parts
        || used >= (current.end() - current.first()) / 10 * 9 / parts
        || (used >= MIN_MESSAGES_FOR_AGE && newestMs - oldestMs >= limits.spanMs() / parts);
  }
}
