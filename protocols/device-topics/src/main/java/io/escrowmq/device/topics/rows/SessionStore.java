package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Tables;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Stores sessions. A small session is one row. A large session is a snapshot in several rows that
 * are rarely written, and a row with the {@link SessionDelta}, so that an acknowledgement does not
 * rewrite all filters and offsets. Confined to the thread of the {@link SessionWriter}, except for
 * {@link #scan}.
 */
public final class SessionStore {
  /** The maximum size of an encoded session. */
  public static final int MAX_BYTES = 16 << 20;

  private static final int DELTA_FORMAT = 2;
  private static final int MAX_SINGLE_ROW_BYTES = 16 << 10;
  private static final int MAX_DELTA_BYTES = 256 << 10;
  private static final int PART_BYTES = 64 << 10;
  private static final int MAX_READ_ATTEMPTS = 10;

  private final SessionWriter writer;
  private final LongSupplier random;
  private final Map<SessionKey, Snapshot> snapshots = new HashMap<>();

  /** The form in which {@link #put} has stored a session. */
  public enum Layout {
    SINGLE_ROW,
    SNAPSHOT,
    /** Nothing was written, because the session exceeds {@link #MAX_BYTES}. */
    TOO_LARGE
  }

  private record Snapshot(long id, int parts) {
    static Optional<Snapshot> of(ByteReader in) {
      return in.rowVersion(DELTA_FORMAT) == DELTA_FORMAT
          ? Optional.of(new Snapshot(in.int64(), in.uint16()))
          : Optional.empty();
    }

    List<Bytes> keys(SessionKey key) {
      return IntStream.range(0, parts)
          .mapToObj(part -> Bytes.wrap(key.childKey(id).int16(part).toArray()))
          .toList();
    }

    Bytes rowValue(SessionDelta delta) {
      return Bytes.wrap(
          delta.write(new ByteWriter().int8(DELTA_FORMAT).int64(id).int16(parts)).toArray());
    }
  }

  /**
   * Creates the store without reading.
   *
   * @param random supplies the ids of snapshots
   */
  public SessionStore(SessionWriter writer, LongSupplier random) {
    this.writer = writer;
    this.random = random;
  }

  /** Writes the complete state of a session. */
  public Layout put(SessionKey key, SessionRow row) {
    Bytes value = row.value();
    if (value.size() <= MAX_SINGLE_ROW_BYTES) {
      deleteSnapshot(key);
      writer.put(DeviceTable.SESSIONS, key.bytes(), value);
      return Layout.SINGLE_ROW;
    }
    byte[] bytes = value.toArray();
    Snapshot snapshot = new Snapshot(random.getAsLong(), Math.ceilDiv(bytes.length, PART_BYTES));
    Bytes head = snapshot.rowValue(SessionDelta.none(row));
    if (bytes.length > MAX_BYTES || head.size() > Tables.MAX_VALUE_BYTES) {
      return Layout.TOO_LARGE;
    }
    deleteSnapshot(key);
    int at = 0;
    for (Bytes part : snapshot.keys(key)) {
      writer.put(
          DeviceTable.SESSION_PARTS,
          part,
          Bytes.wrap(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + PART_BYTES))));
      at += PART_BYTES;
    }
    snapshots.put(key, snapshot);

    writer.put(DeviceTable.SESSIONS, key.bytes(), head);
    return Layout.SNAPSHOT;
  }

  /**
   * Writes the changes since the session's snapshot. Returns false if the complete state must be
   * written instead.
   */
  public boolean putDelta(SessionKey key, SessionDelta delta) {
    Optional<Bytes> value =
        Optional.ofNullable(snapshots.get(key))
            .map(it -> it.rowValue(delta))
            .filter(it -> it.size() <= MAX_DELTA_BYTES);
    value.ifPresent(it -> writer.put(DeviceTable.SESSIONS, key.bytes(), it));
    return value.isPresent();
  }

  /** Deletes a session. */
  public void delete(SessionKey key) {
    deleteSnapshot(key);
    writer.delete(DeviceTable.SESSIONS, key.bytes());
  }

  private void deleteSnapshot(SessionKey key) {
    Snapshot old = snapshots.remove(key);
    if (old != null) {
      old.keys(key).forEach(part -> writer.delete(DeviceTable.SESSION_PARTS, part));
    }
  }

  /** Returns a session, including changes that are not written yet. Blocks. */
  public Optional<SessionRow> get(SessionKey key) {
    return writer
        .get(DeviceTable.SESSIONS, key.bytes())
        .map(value ->
            decode(key, value, part -> writer.get(DeviceTable.SESSION_PARTS, part))
                .orElseThrow(() -> incomplete(key)));
  }

  /**
   * Visits the sessions as they are in the store, without the changes that the writer still
   * buffers. Usable on any thread; blocks.
   */
  public void scan(BiConsumer<SessionKey, SessionRow> each) {
    writer.scan(
        DeviceTable.SESSIONS,
        Bytes.EMPTY,
        row -> {
          SessionKey key = SessionKey.of(row.key());
          readWritten(key, row.value()).ifPresent(session -> each.accept(key, session));
        });
  }

  /**
   * Reads a written session, and retries if its snapshot is replaced during the read. Returns empty
   * if the session is deleted during the read.
   */
  private Optional<SessionRow> readWritten(SessionKey key, Bytes firstValue) {
    Optional<Bytes> value = Optional.of(firstValue);
    for (int attempt = 0; attempt < MAX_READ_ATTEMPTS; attempt++) {
      Optional<SessionRow> row =
          value.flatMap(
              it -> decode(key, it, part -> writer.getWritten(DeviceTable.SESSION_PARTS, part)));
      if (row.isPresent() || value.isEmpty()) {
        return row;
      }
      value = writer.getWritten(DeviceTable.SESSIONS, key.bytes());
    }
    throw incomplete(key);
  }

  private static IllegalStateException incomplete(SessionKey key) {
    return new IllegalStateException("a row of the stored session " + key + " is missing");
  }

  /**
   * Decodes a session from its row and, for a large session, the parts of its snapshot. Returns
   * empty if a part is missing.
   */
  private static Optional<SessionRow> decode(
      SessionKey key, Bytes value, Function<Bytes, Optional<Bytes>> parts) {
    ByteReader in = readerOf(value);
    Optional<Snapshot> snapshot = Snapshot.of(in);
    if (snapshot.isEmpty()) {
      return Optional.of(SessionRow.of(value));
    }
    ByteWriter whole = new ByteWriter();
    for (Bytes partKey : snapshot.get().keys(key)) {
      Optional<Bytes> part = parts.apply(partKey);
      if (part.isEmpty()) {
        return Optional.empty();
      }
      whole.raw(part.get().toArray());
    }
    return Optional.of(SessionDelta.read(in).applyTo(SessionRow.of(Bytes.wrap(whole.toArray()))));
  }

  private static ByteReader readerOf(Bytes value) {
    return ByteReader.ofRow("a device session", value.toArray());
  }

  /**
   * Finds the snapshots that session rows refer to, and deletes all other snapshot parts, which a
   * crash has left behind. Call at startup, before any write. Blocks.
   */
  public void recover() {
    Set<Bytes> used = new HashSet<>();
    writer.scan(
        DeviceTable.SESSIONS,
        Bytes.EMPTY,
        row ->
            Snapshot.of(readerOf(row.value()))
                .ifPresent(snapshot -> {
                  SessionKey key = SessionKey.of(row.key());
                  snapshots.put(key, snapshot);
                  used.addAll(snapshot.keys(key));
                }));
    writer.scan(
        DeviceTable.SESSION_PARTS,
        Bytes.EMPTY,
        row -> {
          if (!used.contains(row.key())) {
            writer.delete(DeviceTable.SESSION_PARTS, row.key());
          }
        });
  }
}
