package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.StoreStatistics;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.SchemaChange;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.jdbc.database.IndexUpgrader;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import io.escrowmq.storage.jdbc.writing.JdbcRetentionTask;
import io.escrowmq.storage.jdbc.writing.OriginTracker;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.mapper.RowMapper;

/** Implements retention, verification and statistics. */
record JdbcMaintenance(
    ReaderPool readerPool,
    OwnerCache cache,
    JobQueue jobs,
    StoreHealthTracker healthTracker,
    JdbcRetentionTask jdbcRetentionTask,
    IndexUpgrader indexUpgrader,
    StallLog stallLog,
    OriginTracker originTracker)
    implements Maintenance {

  private static final int PAGE = 256;
  private static final int PAGE_BYTES = 16 << 20;
  private static final String SIZES =
      "select position, size_bytes from mq_message where position > ? order by position fetch first ? rows only";
  private static final String MESSAGES =
      "select "
          + MessageRowMapper.STAMPED
          + " from mq_message m /*! force index (mq_message_position) */ where m.position > ? order by m.position fetch first ? rows only";

  @Override
  public void retain() {
    jdbcRetentionTask.retain();
  }

  @Override
  public Registration readBy(QueueReaders readBy) {
    return jdbcRetentionTask.queueReaders().register(readBy);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(jdbcRetentionTask.clock());
  }

  @Override
  public Optional<StallLog> stalls() {
    return Optional.of(stallLog);
  }

  @Override
  public Optional<Origin> origin() {
    return originTracker.origin();
  }

  /** Does nothing, because the database bounds its own recovery time. */
  @Override
  public void checkpoint() {
    readerPool.checkOpen();
  }

  @Override
  public Verification verify() {
    long records = 0;
    long bytes = 0;
    long after = -1;
    List<ChecksumResult> page = page(after);
    while (!page.isEmpty()) {
      for (ChecksumResult checksumResult : page) {
        if (!checksumResult.intact()) {
          throw new StorageException.Corrupt(
              "the body of the message at position %s does not match its checksum"
                  .formatted(checksumResult.position()));
        }
        bytes += checksumResult.bytes();
      }
      records += page.size();
      after = page.getLast().position();
      page = page(after);
    }
    return new Verification(records, bytes);
  }

  @Override
  public Map<String, Long> statistics() {
    Map<String, Long> statistics =
        StoreStatistics.of(healthTracker.counters(), cache.queueHeadCache(), cache.tail(), jobs);
    statistics.put("buckets", (long) cache.bucketRegistry().all().size());
    statistics.put(
        SchemaChange.STATISTIC,
        (long) pendingSchemaChange().map(change -> change.statements().size()).orElse(0));
    return statistics;
  }

  @Override
  public Optional<SchemaChange> pendingSchemaChange() {
    return indexUpgrader.pendingChange();
  }

  @Override
  public StorageHealth health() {
    return healthTracker.health();
  }

  private record ChecksumResult(long position, long bytes, boolean intact) {}

  /** Returns how many messages fit into a page, because the driver keeps a result in memory. */
  private int pageRows(long after) {
    List<Integer> sizes =
        readerPool.read(
            handle -> handle.select(SIZES, after, PAGE).map((row, _) -> row.getInt(2)).list());
    int rows = 0;
    for (long bytes = 0; rows < sizes.size() && bytes < PAGE_BYTES; rows++) {
      bytes += sizes.get(rows);
    }
    return Math.max(1, rows);
  }

  private List<ChecksumResult> page(long after) {
    int rows = pageRows(after);
    RowMapper<Message> stamped = MessageRowMapper.stamped(cache.queueHeadCache());
    return readerPool.read(handle ->
        handle
            .select(MESSAGES, after, rows)
            .map((row, context) -> {
              // Use the column body_crc, which the engine computed itself. The checksum inside the
              // message comes from the sender, and may differ from Message.crcOf(body).
              Message message = stamped.map(row, context);
              boolean intact = Message.crcOf(message.body()) == row.getInt("body_crc");
              return new ChecksumResult(message.position(), message.size(), intact);
            })
            .list());
  }
}
