package io.escrowmq.broker.devices;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * The rows of retained messages ({@code docs/internals/formats/devices.md}). The paths have a
 * separate table, so that a scan reads no message bodies. Thread-safe; reads block.
 */
final class RetainedTables {
  private static final String PATHS = DeviceRows.PREFIX + "retained-paths";
  private static final String MESSAGES = DeviceRows.PREFIX + "retained";
  private static final String PARTS = DeviceRows.PREFIX + "retained-parts";
  private static final int FORMAT = 1;
  private static final int ROW_BYTES = Tables.MAX_VALUE_BYTES;
  private static final int MAX_READ_ATTEMPTS = 10;
  private static final int ROWS_PER_READ = 16;

  private final Tables tables;

  RetainedTables(Tables tables) {
    this.tables = tables;
  }

  /** Returns the number of rows that the message needs in addition to its first row. */
  static int partsOf(int messageBytes) {
    return (messageBytes - 1) / ROW_BYTES;
  }

  /**
   * Returns the mutations that replace the path's message, and delete those of the {@code oldParts}
   * additional rows that the new message does not need.
   */
  static List<Mutation> put(RetainedPathIndex.PathEntry entry, int oldParts, Message message) {
    Bytes key = Bytes.utf8(entry.path);
    int parts = partsOf(message.size());
    ByteWriter value = new ByteWriter().int8(FORMAT).int8(parts).raw(entry.owner.getBytes(UTF_8));
    List<Mutation> changes = new ArrayList<>();
    changes.add(new Mutation.Put(PATHS, key, Bytes.wrap(value.toArray())));
    changes.add(new Mutation.Put(MESSAGES, key, slice(message, 0)));
    for (int part = 1; part <= Math.max(parts, oldParts); part++) {
      changes.add(
          part <= parts
              ? new Mutation.Put(PARTS, partKey(entry.path, part), slice(message, part))
              : new Mutation.Delete(PARTS, partKey(entry.path, part)));
    }
    return changes;
  }

  private static Bytes slice(Message message, int part) {
    byte[] bytes = new byte[Math.min(ROW_BYTES, message.size() - part * ROW_BYTES)];
    ByteBuffer all = message.bytes();
    all.get(all.position() + part * ROW_BYTES, bytes);
    return Bytes.wrap(bytes);
  }

  static List<Mutation> delete(String path, int parts) {
    List<Mutation> changes = new ArrayList<>();
    changes.add(new Mutation.Delete(PATHS, Bytes.utf8(path)));
    changes.add(new Mutation.Delete(MESSAGES, Bytes.utf8(path)));
    for (int part = 1; part <= parts; part++) {
      changes.add(new Mutation.Delete(PARTS, partKey(path, part)));
    }
    return changes;
  }

  private static Bytes partKey(String path, int part) {
    return Bytes.wrap(new ByteWriter().raw(path.getBytes(UTF_8)).int8(0).int8(part).toArray());
  }

  static Mutation requireAbsent(String path) {
    return new Mutation.Require(PATHS, Bytes.utf8(path), Mutation.Require.ABSENT);
  }

  /** Returns the precondition that the path's retained message has not changed since this call. */
  Mutation requireUnchanged(String path) {
    Bytes key = Bytes.utf8(path);
    return new Mutation.Require(
        PATHS, key, tables.get(PATHS, key).map(TableRow::version).orElse(Mutation.Require.ABSENT));
  }

  /** Returns the stored paths with a prefix, in byte order. */
  List<RetainedPathIndex.PathEntry> scan(String prefix, String after, int limit) {
    Optional<Bytes> last = Optional.of(after).filter(it -> !it.isEmpty()).map(Bytes::utf8);
    return tables.scan(PATHS, Bytes.utf8(prefix), last, limit).stream()
        .map(RetainedTables::entryOf)
        .toList();
  }

  private static RetainedPathIndex.PathEntry entryOf(TableRow row) {
    ByteReader in = ByteReader.ofRow("a retained path", row.value().toArray(), FORMAT);
    int parts = in.hasMore() ? in.uint8() : 0;
    RetainedPathIndex.PathEntry entry =
        new RetainedPathIndex.PathEntry(row.key().asUtf8(), new String(in.rest(), UTF_8).intern());
    entry.parts = parts;
    return entry;
  }

  /**
   * Reads a message. Its rows are not read atomically, so the read is repeated if the message was
   * replaced meanwhile.
   */
  Optional<Message> find(String path) {
    Optional<TableRow> first = tables.get(MESSAGES, Bytes.utf8(path));
    for (int attempt = 0; attempt < MAX_READ_ATTEMPTS && first.isPresent(); attempt++) {
      ByteBuffer head = ByteBuffer.wrap(first.get().value().toArray());
      int size = head.getInt(0);
      if (size <= head.remaining()) {
        return Optional.of(Message.wrap(head));
      }
      Optional<ByteBuffer> whole = withParts(path, head, size);
      long version = first.get().version();
      first = tables.get(MESSAGES, Bytes.utf8(path));
      if (whole.isPresent() && first.filter(it -> it.version() == version).isPresent()) {
        return whole.map(Message::wrap);
      }
    }
    if (first.isPresent()) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          "the retained message of "
              + path
              + " is replaced faster than it can be read, or is incomplete",
          "Retry. If the error persists, retain the message again.");
    }
    return Optional.empty();
  }

  /** Returns the size in bytes for each path that has a message. */
  Map<String, Integer> sizesOf(List<String> paths) {
    return paths.stream()
        .map(Bytes::utf8)
        .gather(Gatherers.windowFixed(ROWS_PER_READ))
        .flatMap(keys -> tables.getAll(MESSAGES, keys).values().stream())
        .collect(
            Collectors.toMap(
                row -> row.key().asUtf8(), row -> ByteBuffer.wrap(row.value().toArray()).getInt()));
  }

  private Optional<ByteBuffer> withParts(String path, ByteBuffer head, int size) {
    ByteBuffer whole = ByteBuffer.allocate(size).put(head);
    for (int part = 1; whole.hasRemaining(); part++) {
      Bytes value = tables.get(PARTS, partKey(path, part)).map(TableRow::value).orElse(Bytes.EMPTY);
      if (value.size() != Math.min(ROW_BYTES, whole.remaining())) {
        return Optional.empty();
      }
      whole.put(value.toArray());
    }
    return Optional.of(whole.flip());
  }
}
