package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.storage.jdbc.database.Readers;
import io.escrowmq.storage.jdbc.rows.Records;
import io.escrowmq.storage.jdbc.writing.Caretaker;
import io.escrowmq.storage.jdbc.writing.Counters;
import io.escrowmq.storage.jdbc.writing.JobQueue;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import io.escrowmq.storage.jdbc.writing.StoreCondition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.mapper.RowMapper;

/**
 * Implements retention, verification and statistics.
 */
record JdbcMaintenance(
    Readers readers, OwnerCache cache, JobQueue jobs, StoreCondition condition, Caretaker caretaker)
    implements Maintenance {

  private static final int PAGE = 256;
  private static final String MESSAGES =
      "select "
          + Records.STAMPED
          + " from mq_message m where m.position > ? order by m.position fetch first ? rows only";

  @Override
  public void retain() {
    caretaker.retain();
  }

  @Override
  public Registration readBy(QueueReaders readBy) {
    return caretaker.queueReaders().tell(readBy);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(caretaker.clock());
  }

  /**
   * Does nothing, because the database bounds its own recovery time.
   */
  @Override
  public void checkpoint() {
    readers.checkOpen();
  }

  @Override
  public Verification verify() {
    long records = 0;
    long bytes = 0;
    long after = -1;
    List<Checked> page = page(after);
    while (!page.isEmpty()) {
      for (Checked checked : page) {
        if (!checked.intact()) {
          throw new StorageException.Corrupt(
              "the body of the message at position %s does not match its checksum"
                  .formatted(checked.position()));
        }
        bytes += checked.bytes();
      }
      records += page.size();
      after = page.getLast().position();
      page = page(after);
    }
    return new Verification(records, bytes);
  }

  @Override
  public Map<String, Long> statistics() {
    Counters counters = condition.counters();
    Map<String, Long> figures = new HashMap<>();
    figures.put("visible-messages", counters.visibleMessages);
    figures.put("visible-bytes", counters.visibleBytes);
    figures.put("used-bytes", counters.visibleBytes);
    figures.put("holds", counters.holds);
    figures.put("queues", (long) cache.heads().size());
    figures.put("groups-written", counters.lastGroup);
    figures.put("pending-bytes", jobs.pendingBytes());
    figures.put("tail-cache-bytes", cache.tail().bytes());
    figures.put("tail-cache-hits-total", cache.tail().hits());
    figures.put("tail-cache-misses-total", cache.tail().misses());
    figures.put("buckets", (long) cache.buckets().all().size());
    return figures;
  }

  @Override
  public StorageHealth health() {
    return condition.health();
  }

  private record Checked(long position, long bytes, boolean intact) {}

  private List<Checked> page(long after) {
    RowMapper<Message> stamped = Records.stamped(cache.heads());
    return readers.read(handle ->
        handle
            .select(MESSAGES, after, PAGE)
            .map((row, context) -> {
              // Compares with the engine's own checksum, which is also stored for a message that
              // carries its sender's checksum.
              Message message = stamped.map(row, context);
              boolean intact = Message.crcOf(message.body()) == row.getInt("body_crc");
              return new Checked(message.position(), message.size(), intact);
            })
            .list());
  }
}
