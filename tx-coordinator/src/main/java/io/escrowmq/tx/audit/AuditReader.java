package io.escrowmq.tx.audit;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.engine.TieredIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the audit trail, a page at a time in either direction. Blocks. Thread-safe. */
public final class AuditReader {

  private static final Logger log = LoggerFactory.getLogger(AuditReader.class);
  private static final int PAGE_SIZE = 256;
  private static final int PAGE_BYTES = 1 << 20;

  private final Storage storage;

  public AuditReader(Storage storage) {
    this.storage = storage;
  }

  /**
   * One page of audit records.
   *
   * @param next the offset from which to continue: the next offset to read or, when reading
   *     backwards, the exclusive upper bound; empty at the end
   */
  public record Page(List<AuditEvent> records, Optional<Long> next) {}

  public QueueBounds bounds() {
    return storage.log().bounds(AuditTrail.QUEUE);
  }

  /** Returns the offset of the first record at or after the time, or the end offset. */
  public long offsetAt(long timeMs) {
    return storage.log().offsetAt(AuditTrail.QUEUE, timeMs);
  }

  /**
   * Reads records from the offset on, oldest first.
   *
   * @param endOffset the end, exclusive
   * @param maxScanned the maximum number of records to scan, whether they match or not
   */
  public Page forward(
      long fromOffset, long endOffset, int limit, int maxScanned, Predicate<AuditEvent> filter) {
    List<AuditEvent> found = new ArrayList<>();
    long at = Math.max(fromOffset, bounds().min());
    long end = Math.min(endOffset, at + maxScanned);
    while (at < end) {
      List<AuditEvent> page = read(at, (int) Math.min(PAGE_SIZE, end - at));
      if (page.isEmpty()) {
        return new Page(found, Optional.empty());
      }
      for (AuditEvent record : page) {
        at = record.auditOffset() + 1;
        if (filter.test(record)) {
          found.add(record);
          if (found.size() == limit) {
            return new Page(found, at < endOffset ? Optional.of(at) : Optional.empty());
          }
        }
      }
    }
    return new Page(found, at < endOffset ? Optional.of(at) : Optional.empty());
  }

  /**
   * Reads records below the offset, newest first.
   *
   * @param maxScanned the maximum number of records to scan, whether they match or not
   */
  public Page backward(
      long belowOffset, long minOffset, int limit, int maxScanned, Predicate<AuditEvent> filter) {
    List<AuditEvent> found = new ArrayList<>();
    long floor = Math.max(minOffset, bounds().min());
    long at = belowOffset;
    long stop = Math.max(floor, belowOffset - maxScanned);
    while (at > stop) {
      List<AuditEvent> page = between(Math.max(stop, at - PAGE_SIZE), at);
      for (AuditEvent record : page.reversed()) {
        at = record.auditOffset();
        if (filter.test(record)) {
          found.add(record);
          if (found.size() == limit) {
            return new Page(found, at > floor ? Optional.of(at) : Optional.empty());
          }
        }
      }
      if (page.isEmpty()) {
        return new Page(found, Optional.empty());
      }
    }
    return new Page(found, at > floor ? Optional.of(at) : Optional.empty());
  }

  /** One page of the records that a lookup found, newest first. */
  public record Found(List<AuditEvent> records, Optional<Bytes> continuation) {}

  /**
   * Returns the records with the key, which is a handle or a message's unique key. Searches the
   * local records, or the archived ones with the continuation {@link ArchiveTier#SEARCH_START}.
   */
  public Found byKey(String key, int limit, Optional<Bytes> continuation) {
    MessageIndex.Query query = query(key, 0, Long.MAX_VALUE, limit).page(limit, continuation);
    return parse(
        query.continuesInArchive() ? storage.archive().find(query) : storage.index().find(query));
  }

  /** Returns the records with the key that were stored in the given millisecond, newest first. */
  public List<AuditEvent> byKeyAt(String key, long storedAtMs, int limit) {
    return newestByKey(key, storedAtMs, storedAtMs, limit);
  }

  /**
   * Like {@link #byKey}, but searches all tiers from a store time on. Throws if the archive cannot
   * be searched.
   */
  public Found byKeyInAllTiers(String key, long fromMs, int limit) {
    return parse(TieredIndex.of(storage).findAll(query(key, fromMs, Long.MAX_VALUE, limit)));
  }

  /** Returns the local records with the key or, if there are none, the newest archived ones. */
  public List<AuditEvent> newestByKey(String key, long fromMs, long toMs, int limit) {
    return parse(
            new MessageIndex.Answer(
                TieredIndex.of(storage).findNewest(query(key, fromMs, toMs, limit)),
                Optional.empty()))
        .records();
  }

  private static MessageIndex.Query query(String key, long fromMs, long toMs, int limit) {
    return new MessageIndex.Query(
        AuditTrail.QUEUE.topic(),
        MessageIndex.Field.KEY,
        AuditTrail.sanitizeKey(key),
        fromMs,
        toMs,
        limit,
        Optional.empty());
  }

  /** Parses the result of a search in the audit topic. */
  public static Found parse(MessageIndex.Answer answer) {
    List<AuditEvent> records = new ArrayList<>();
    answer.messages().forEach(message -> add(records, message));
    return new Found(records, answer.continuation());
  }

  /**
   * Reads all records of an offset range. Loops, because a single read may end early at its byte
   * limit.
   */
  private List<AuditEvent> between(long from, long end) {
    List<AuditEvent> all = new ArrayList<>();
    long at = from;
    while (at < end) {
      List<AuditEvent> page = read(at, (int) (end - at));
      if (page.isEmpty()) {
        break;
      }
      all.addAll(page);
      at = page.getLast().auditOffset() + 1;
    }
    return all;
  }

  private List<AuditEvent> read(long from, int count) {
    List<AuditEvent> records = new ArrayList<>();
    long next = from;
    // Keep reading while a page has only unreadable messages, because callers take an empty result
    // for the end of the trail.
    while (records.isEmpty()) {
      try (MessageBatch batch =
          storage.log().read(AuditTrail.QUEUE, next, new ReadLimits(count, PAGE_BYTES))) {
        if (batch.messages().isEmpty()) {
          break;
        }
        for (Message message : batch.messages()) {
          next = message.queueOffset() + 1;
          add(records, message);
        }
      }
    }
    return records;
  }

  private static void add(List<AuditEvent> records, Message message) {
    try {
      records.add(AuditEventParser.of(message));
    } catch (IllegalArgumentException e) {
      // The message is not an audit record, or a newer version wrote it. The other records are
      // still useful.
      log.warn(
          "Skipping message {} of {}, which is not a readable audit record",
          message.queueOffset(),
          AuditTrail.QUEUE,
          e);
    }
  }
}
