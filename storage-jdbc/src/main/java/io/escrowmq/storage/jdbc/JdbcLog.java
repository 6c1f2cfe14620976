package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.CachingLog;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.storage.jdbc.buckets.BucketFinder;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.SqlReads;
import io.escrowmq.storage.jdbc.rows.MessageRowMapper;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jdbi.v3.core.statement.Query;

/**
 * Reads visible messages. Queue bounds and the newest messages come from memory, older messages
 * from the database. Safe on virtual threads.
 */
final class JdbcLog extends CachingLog {

  private static final int MAX_READ_BYTES = 32 << 20;

  /** Bodies of up to this many bytes are always fetched with their rows. */
  private static final int SMALL_BYTES = 4096;

  /** Selects a page of a queue. The body of a message above {@code maxBodyBytes} is null. */
  private static final String PAGE =
      """
      select queue_offset, position, store_ms, %s,
        case when size_bytes <= :maxBodyBytes then body end as body
      from <messages>
      where queue_id = :queue and queue_offset >= :from and queue_offset < :to <bucketFilter>
      order by queue_offset fetch first :limit rows only\
      """
          .formatted(MessageRowMapper.HEADER_COLUMNS);

  private static final String AT =
      "select %s from mq_message m where m.position = :position"
          .formatted(MessageRowMapper.STAMPED);
  private static final String STORE_TIME =
      "select store_ms from mq_message where queue_id = :queue and queue_offset = :offset";

  private final SqlReads readers;
  private final QueueHeadCache queueHeadCache;
  private final BucketFinder finder;

  JdbcLog(
      SqlReads readers,
      OwnerCache cache,
      ReceiptDispatcher receiptDispatcher,
      Supplier<StorageHealth> health) {
    super(cache.queueHeadCache(), cache.tail(), receiptDispatcher, health);
    this.readers = readers;
    this.queueHeadCache = cache.queueHeadCache();
    this.finder = new BucketFinder(cache.bucketRegistry());
  }

  @Override
  protected void checkOpen() {
    readers.checkOpen();
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs) {
    readers.checkOpen();
    QueueHead head = queueHeadCache.find(queue);
    // A message that was deleted during the search counts as older than the requested time.
    return head == null
        ? 0
        : readers.read(handle ->
            firstNotOlder(
                head,
                offset ->
                    handle
                        .createQuery(STORE_TIME)
                        .bind("queue", head.id())
                        .bind("offset", offset)
                        .map((row, _) -> row.getLong("store_ms") < timeMs)
                        .findFirst()
                        .orElse(true)));
  }

  @Override
  public Optional<Message> at(long position) {
    return readers
        .read(handle ->
            handle
                .createQuery(AT)
                .bind("position", position)
                .map(MessageRowMapper.stamped(queueHeadCache))
                .findFirst())
        .filter(message -> !queueHeadCache.isTrimmed(message));
  }

  /**
   * Reads messages from the database. If an earlier offset of the queue is known to be in a certain
   * bucket (table partition), that bucket is queried first, and the later buckets only if it has no
   * result.
   */
  @Override
  protected List<Message> readStored(QueueId queue, QueueHead head, long from, ReadLimits limits) {
    Optional<JdbcBucket> bucket = finder.of(queue, from);
    if (bucket.isPresent()) {
      PageSource one = new PageSource(bucket.get().messages(), "");
      try {
        List<Message> found = read(one, queue, head, from, limits);
        if (!found.isEmpty()) {
          return found;
        }
      } catch (StorageException.Unavailable e) {
        // A missing table means that retention has just dropped the bucket; query the later ones.
        if (!SqlFailure.isMissingTable(e.getCause())) {
          throw e;
        }
      }
    }
    String after = bucket.map(known -> "and position >= " + known.end()).orElse("");
    List<Message> found = read(new PageSource("mq_message", after), queue, head, from, limits);
    if (!found.isEmpty()) {
      Message first = found.getFirst();
      finder.found(queue, first.queueOffset(), first.position());
    }
    return found;
  }

  /**
   * Reads rows up to the limits, and reads again with fewer rows and a higher body size limit if
   * the first message's body was too large to be fetched.
   */
  private List<Message> read(
      PageSource source, QueueId queue, QueueHead head, long from, ReadLimits limits) {
    int bytes = Math.min(limits.maxBytes(), MAX_READ_BYTES);
    int expectedBodyBytes = Math.max(SMALL_BYTES, 2 * bytes / limits.maxMessages());
    Page page = new Page(source, queue, head, from, bytes);
    page.read(limits.maxMessages(), expectedBodyBytes);
    if (page.messages.isEmpty() && page.largeBytes > 0) {
      int rows = Math.clamp(bytes / page.largeBytes, 1, limits.maxMessages());
      page.read(rows, 2 * page.largeBytes);
    }
    return page.messages;
  }

  /**
   * The buckets that a page is read from.
   *
   * @param bucketFilter empty, or a condition with a literal position, so that the query planner
   *     omits the earlier buckets
   */
  private record PageSource(String table, String bucketFilter) {}

  /**
   * The result of one read. The driver keeps all rows of a query in memory, so the number of rows
   * times the largest fetched body must stay near the byte limit, whatever the sizes of the
   * messages.
   */
  private final class Page {
    private final PageSource source;
    private final QueueId queue;
    private final QueueHead head;
    private final long from;
    private final int limitBytes;
    private final List<Message> messages = new ArrayList<>();
    private int largeBytes;

    private Page(PageSource source, QueueId queue, QueueHead head, long from, int limitBytes) {
      this.source = source;
      this.queue = queue;
      this.head = head;
      this.from = from;
      this.limitBytes = limitBytes;
    }

    private void read(int rows, int maxBodyBytes) {
      // Offsets have no gaps, so this upper bound keeps even a bad query plan from reading more
      // rows than requested.
      long to = Math.min(head.next(), from + rows);
      readers.read(handle -> {
        try (Query query = handle.createQuery(PAGE)) {
          return query
              .define("messages", source.table())
              .define("bucketFilter", source.bucketFilter())
              .bind("maxBodyBytes", maxBodyBytes)
              .bind("queue", head.id())
              .bind("from", from)
              .bind("to", to)
              .bind("limit", rows)
              .scanResultSet((result, _) -> collect(result.get(), maxBodyBytes));
        }
      });
    }

    private List<Message> collect(ResultSet row, int maxBodyBytes) throws SQLException {
      MessageRowMapper mapper = new MessageRowMapper();
      long bytes = 0;
      while (row.next()) {
        int size = row.getInt(4);
        bytes += size;
        if (!messages.isEmpty() && bytes > limitBytes) {
          return messages;
        }
        if (size > maxBodyBytes) {
          largeBytes = size;
          return messages;
        }
        messages.add(mapper.read(row, 4, queue, MessageRowMapper.stamp(row, 1)));
      }
      return messages;
    }
  }
}
