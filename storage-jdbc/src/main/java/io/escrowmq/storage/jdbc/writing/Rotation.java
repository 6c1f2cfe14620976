package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.buckets.Bucket;
import io.escrowmq.storage.jdbc.buckets.BucketLimits;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.Dialect;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.writing.Overlay.IdState;
import io.escrowmq.storage.jdbc.writing.Overlay.Visible;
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
 * Determines the bucket that receives the next messages. The following bucket is created ahead of time. A group switches to it by continuing at its first position, so that no group spans two buckets and an old bucket never changes. If the next bucket cannot be created, the current one stays in use. Used by the writer thread only.
 */
final class Rotation {

  private static final Logger LOG = LoggerFactory.getLogger(Rotation.class);

  /**
   * A bucket with fewer messages is not rotated because of its age. Its messages are deleted individually.
   */
  private static final long LEAST_MESSAGES = 2_000;

  private static final long RETRY_NS = 10_000_000_000L;

  private final Buckets buckets;
  private final BucketTables tables;
  private final BucketLimits limits;
  private final boolean allowed;
  private @Nullable Bucket active;
  private long activeBytes;
  private long oldestMs = -1;
  private long newestMs = -1;
  private @Nullable Long retryAtNs;
  private boolean complained;

  private Rotation(Buckets buckets, Handle handle, boolean allowed) {
    this.buckets = buckets;
    this.tables = new BucketTables(handle);
    this.limits = buckets.limits();
    this.allowed = allowed;
  }

  /**
   * Reads the existing buckets and publishes them.
   */
  static Rotation begin(Handle handle, Dialect dialect, Buckets buckets, long lastPosition) {
    BucketTables tables = new BucketTables(handle);
    boolean allowed = dialect.partitions() && tables.mayChange();
    buckets.publish(dialect.partitions() ? tables.read() : List.of(), allowed);
    // Another owner of the store may have deleted messages in the meantime.
    buckets.deleted();
    Rotation rotation = new Rotation(buckets, handle, allowed);
    Optional<Bucket> active = buckets.of(lastPosition + 1);
    if (active.isPresent()) {
      rotation.look(handle, active.get());
    }
    return rotation;
  }

  private void look(Handle handle, Bucket bucket) {
    active = bucket;
    activeBytes = tables.bytes(bucket);
    oldestMs = storeMs(handle, bucket, "asc");
    newestMs = storeMs(handle, bucket, "desc");
  }

  private static long storeMs(Handle handle, Bucket bucket, String order) {
    return handle
        .select(
            "select store_ms from %s order by position %s fetch first 1 rows only"
                .formatted(bucket.messages(), order))
        .mapTo(long.class)
        .findFirst()
        .orElse(-1L);
  }

  /**
   * Switches a group that is about to begin to the next bucket if the current one is full.
   */
  void turn(Counters counters) {
    Bucket current = active;
    if (current != null
        && reached(counters, 1)
        && buckets.of(current.end()).isPresent()
        && counters.lastPosition < current.end() - 1) {
      counters.lastPosition = current.end() - 1;
    }
  }

  /**
   * Accounts for the messages of a committed group.
   */
  void written(Overlay group) {
    for (Visible visible : group.visible) {
      Bucket current = active;
      if (current != null && !current.contains(visible.position())) {
        active = buckets.of(visible.position()).orElse(null);
        activeBytes = 0;
        oldestMs = -1;
      }
      activeBytes += bytes(group, visible);
      oldestMs = oldestMs < 0 ? visible.storeMs() : oldestMs;
      newestMs = visible.storeMs();
    }
  }

  private static long bytes(Overlay group, Visible visible) {
    if (visible.message() != null) {
      return visible.message().fields().sizeBytes();
    }
    IdState id = visible.hold() == null ? null : group.ids.get(visible.hold());
    return id == null || id.heldBefore == null ? 0 : id.heldBefore.sizeBytes();
  }

  /**
   * Creates the next bucket in a separate transaction, if it is due.
   */
  void makeRoom(WriterSession session, long nowNs) throws SQLException {
    Bucket current = active;
    if (current == null
        || !allowed
        || !reached(session.counters(), 2)
        || buckets.of(current.end()).isPresent()
        || (retryAtNs != null && nowNs - retryAtNs < 0)) {
      return;
    }
    Bucket next = current.next();
    try {
      Counters counters = session.counters().copy();
      session.write(counters);
      tables.create(next);
      session.commit(counters);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        throw e;
      }
      session.rollback();
      retryAtNs = nowNs + RETRY_NS;
      if (!complained) {
        complained = true;
        LOG.warn(
            "table {} cannot be made; messages go on in {} and this is tried again: {}",
            next.messages(),
            current.messages(),
            SqlFailure.firstLine(e));
      }
      return;
    }
    complained = false;
    retryAtNs = null;
    List<Bucket> all = new ArrayList<>(buckets.all());
    all.add(next);
    buckets.publish(all, true);
  }

  /**
   * Whether the active bucket has reached its limit of bytes, positions or time, divided by {@code parts}.
   */
  private boolean reached(Counters counters, int parts) {
    Bucket current = active;
    if (current == null) {
      return false;
    }
    long used = counters.lastPosition + 1 - current.first();
    return activeBytes >= limits.bytes(counters.visibleBytes) / parts
        || used >= (current.end() - current.first()) / 10 * 9 / parts
        || (used >= LEAST_MESSAGES && newestMs - oldestMs >= limits.spanMs() / parts);
  }
}
