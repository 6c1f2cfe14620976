package io.escrowmq.broker.audit;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.audit.AuditTrail;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Stores the changes made by operators as rows of the table {@code audit}. A key consists of an
 * int64 time, an int32 sequence number and the int32 id of this broker start. The time and the
 * sequence number count down from their maximum, so that the newest entry comes first. The value is
 * one JSON object ({@code docs/internals/formats/audit-log.md}). Entries are rows rather than
 * messages because a full store still accepts rows, so a deletion that frees space can be audited.
 * Thread-safe.
 */
public final class StoredAuditLog implements AuditLog {

  public static final String TABLE = "audit";

  /**
   * The maximum length of the JSON that describes a resource before or after a change. For a longer
   * description, only its length is stored.
   */
  static final int MAX_DESCRIPTION_CHARACTERS = 100_000;

  private static final int MAX_REASON_LENGTH = 2_000;
  private static final int VERSION = 1;
  private static final int PAGE_SIZE = 500;
  private static final int MAX_SCANNED_ROWS = 20_000;
  private static final int KEY_BYTES = Long.BYTES + 2 * Integer.BYTES;
  private static final String EMPTY_JSON = "{}";

  private final Storage storage;
  private final TimeSource time;
  private final int incarnation;
  private final AtomicInteger number = new AtomicInteger();

  /**
   * Creates an audit log on the given store.
   *
   * @param incarnation an id of this broker start, which other starts on the same store are
   *     unlikely to have; it keeps keys unique
   */
  public StoredAuditLog(Storage storage, TimeSource time, int incarnation) {
    this.storage = storage;
    this.time = time;
    this.incarnation = incarnation;
  }

  /**
   * Returns the audit record of a change by the current {@link Author}, to be added to the batch
   * that makes the change.
   *
   * @param action the operation, for example {@code topic.delete}
   * @param subject the name of the changed resource
   * @param before the previous state, without secrets and messages; empty if the resource did not
   *     exist
   * @param after the new state
   */
  public Mutation record(
      String action, String subject, Map<String, ?> before, Map<String, ?> after) {
    return record(Author.current(), action, subject, before, after);
  }

  /** Returns the audit record of a change by the given author instead of the current one. */
  public Mutation record(
      Author author, String action, String subject, Map<String, ?> before, Map<String, ?> after) {
    long nowMs = nowMs();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("v", VERSION);
    fields.put("at", nowMs);
    fields.put("user", author.user());
    fields.put("from", author.from());
    fields.put("action", action);
    fields.put("subject", subject);
    fields.put("before", bounded(before));
    fields.put("after", bounded(after));
    fields.put("reason", truncateReason(author.reason()));
    return new Mutation.Put(
        TABLE,
        key(nowMs, Integer.MAX_VALUE - number.getAndIncrement(), incarnation),
        Bytes.utf8(AuditTrail.json(fields)));
  }

  /**
   * Writes a change and its audit record in one batch. Blocks. The other parameters are those of
   * {@link #record(String, String, Map, Map)}.
   */
  public void writeWithRecord(
      Mutation change, String action, String subject, Map<String, ?> before, Map<String, ?> after) {
    StoreWrites.atomic(storage, change, record(action, subject, before, after));
  }

  /**
   * Writes a change and its audit record, and updates memory; see {@link
   * StoreWrites#atomic(Storage, WriteBatch, Runnable)}.
   */
  public void writeWithRecord(
      Mutation change,
      String action,
      String subject,
      Map<String, ?> before,
      Map<String, ?> after,
      Runnable onApplied) {
    StoreWrites.atomic(
        storage, WriteBatch.of(change, record(action, subject, before, after)), onApplied);
  }

  @Override
  public void note(String action, String subject, Map<String, ?> details) {
    StoreWrites.atomic(storage, record(action, subject, Map.of(), details));
  }

  /**
   * Returns the current time, but no earlier than the time that the store's retention clock has
   * reached. Otherwise a record written while the system clock is far behind would expire
   * immediately.
   */
  private long nowMs() {
    return Math.max(
        time.nowMs(), storage.maintenance().clock().map(RetentionClock::reachedMs).orElse(0L));
  }

  private static String truncateReason(String text) {
    return text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH));
  }

  private static AuditTrail.Json bounded(Map<String, ?> description) {
    String json = description.isEmpty() ? EMPTY_JSON : AuditTrail.json(description);
    return new AuditTrail.Json(
        json.length() <= MAX_DESCRIPTION_CHARACTERS
            ? json
            : AuditTrail.json(Map.of("characters", json.length())));
  }

  @Override
  public Page entries(Query query) {
    if (query.limit() < 1 || query.limit() > MAX_LIMIT) {
      throw BrokerExceptions.invalidParameter(
          "a page of the audit log cannot have " + query.limit() + " entries",
          "Use a limit from 1 to " + MAX_LIMIT + ".");
    }
    Bytes start =
        query.cursor().map(StoredAuditLog::cursor).orElseGet(() -> justBefore(query.toMs()));
    return BrokerExceptions.translate(() -> page(query, start));
  }

  /**
   * Returns all entries from a time on, newest first. Blocks.
   *
   * @param action as in {@link Query}
   */
  public List<AuditEntry> entriesSince(long fromMs, String action) {
    return rowsAfter(justBefore(Long.MAX_VALUE))
        .map(StoredAuditLog::decode)
        .takeWhile(entry -> entry.atMs() >= fromMs)
        .filter(entry -> hasAction(entry, action))
        .toList();
  }

  private static boolean hasAction(AuditEntry entry, String action) {
    return action.endsWith(".")
        ? entry.action().startsWith(action)
        : action.isEmpty() || entry.action().equals(action);
  }

  private Page page(Query query, Bytes start) {
    List<AuditEntry> found = new ArrayList<>();
    int scanned = 0;
    for (Iterator<TableRow> rows = rowsAfter(start).iterator(); rows.hasNext(); ) {
      TableRow row = rows.next();
      AuditEntry entry = decode(row);
      if (entry.atMs() < query.fromMs()) {
        break;
      }
      if (matches(entry, query)) {
        found.add(entry);
      }
      scanned++;
      if (found.size() == query.limit() || scanned == MAX_SCANNED_ROWS) {
        return new Page(found, Optional.of(text(row.key())));
      }
    }
    return new Page(found, Optional.empty());
  }

  private static boolean matches(AuditEntry entry, Query query) {
    return (query.user().isEmpty() || entry.user().equals(query.user()))
        && (hasAction(entry, query.action()) || hasWord(entry.action(), query.action()))
        && entry
            .subject()
            .toLowerCase(Locale.ROOT)
            .contains(query.subject().toLowerCase(Locale.ROOT));
  }

  /** Whether the filter is one of the parts between the action's dots, in any case. */
  private static boolean hasWord(String action, String filter) {
    return Stream.of(action.split("\\.", -1)).anyMatch(filter::equalsIgnoreCase);
  }

  /** Deletes the entries older than the given time. Blocks. */
  public void deleteBefore(long beforeMs) {
    StoreWrites.deleteRows(storage, TABLE, rowsAfter(justBefore(beforeMs)));
  }

  private Stream<TableRow> rowsAfter(Bytes key) {
    return TableScan.rows(storage.tables(), TABLE, Bytes.EMPTY, Optional.of(key), PAGE_SIZE);
  }

  private static AuditEntry decode(TableRow row) {
    String json = row.value().asUtf8();
    Map<String, Object> fields = AuditJson.read(json);
    return new AuditEntry(
        fields.get("at") instanceof Number at ? at.longValue() : 0,
        text(fields, "user"),
        text(fields, "action"),
        text(fields, "subject"),
        json);
  }

  private static String text(Map<String, Object> fields, String name) {
    return String.valueOf(fields.getOrDefault(name, ""));
  }

  /**
   * Returns a key that sorts after all entries at or after the given time, and before all earlier
   * entries.
   */
  private static Bytes justBefore(long timeMs) {
    return key(Math.max(0, timeMs), -1, -1);
  }

  private static Bytes key(long timeMs, int number, int incarnation) {
    return Bytes.wrap(
        ByteBuffer.allocate(KEY_BYTES)
            .putLong(Long.MAX_VALUE - timeMs)
            .putInt(number)
            .putInt(incarnation)
            .array());
  }

  private static String text(Bytes key) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(key.toArray());
  }

  private static Bytes cursor(String text) {
    try {
      byte[] key = Base64.getUrlDecoder().decode(text);
      if (key.length == KEY_BYTES) {
        return Bytes.wrap(key);
      }
    } catch (IllegalArgumentException _) {
      // Reported below.
    }
    throw BrokerExceptions.invalidParameter(
        "'" + text + "' is not a valid audit log cursor",
        "Omit the cursor to start at the newest entry.");
  }
}
