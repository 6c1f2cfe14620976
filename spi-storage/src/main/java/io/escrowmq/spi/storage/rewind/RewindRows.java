package io.escrowmq.spi.storage.rewind;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Encodes a {@link StoreRewind} as table rows; see {@code docs/internals/formats/jdbc.md}. */
public final class RewindRows {

  public static final String TABLE = "store-rewinds";

  private static final byte VERSION = 1;
  private static final int MAX_QUEUES_PER_ROW = 500;
  private static final int HEADER_BYTES = 2 + 2 * Long.BYTES;

  /**
   * The maximum size of one queue's entry. UTF-8 needs at most three bytes per {@code char} of the
   * topic.
   */
  private static final int MAX_QUEUE_BYTES =
      Short.BYTES + 3 * QueueId.MAX_TOPIC_LENGTH + Integer.BYTES + 2 * Long.BYTES;

  private RewindRows() {}

  /** Returns the rows of the rewind; at least one. They must be written atomically. */
  public static List<Mutation.Put> encode(StoreRewind rewind) {
    List<Map.Entry<QueueId, QueueBounds>> queues = List.copyOf(rewind.queues().entrySet());
    List<Mutation.Put> rows = new ArrayList<>();
    for (int from = 0; from == 0 || from < queues.size(); from += MAX_QUEUES_PER_ROW) {
      ByteBuffer key = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
      key.putLong(rewind.atMs()).putInt(rows.size());
      int to = Math.min(queues.size(), from + MAX_QUEUES_PER_ROW);
      rows.add(
          new Mutation.Put(
              TABLE, Bytes.wrap(key.array()), value(rewind, queues.subList(from, to))));
    }
    return rows;
  }

  private static Bytes value(StoreRewind rewind, List<Map.Entry<QueueId, QueueBounds>> queues) {
    ByteBuffer value = ByteBuffer.allocate(HEADER_BYTES + queues.size() * MAX_QUEUE_BYTES);
    value.put(VERSION).put((byte) (rewind.exact() ? 1 : 0));
    value.putLong(rewind.keptUntilMs()).putLong(rewind.lostUntilMs());
    for (Map.Entry<QueueId, QueueBounds> queue : queues) {
      byte[] topic = queue.getKey().topic().getBytes(StandardCharsets.UTF_8);
      value.putShort((short) topic.length).put(topic).putInt(queue.getKey().queue());
      value.putLong(queue.getValue().min()).putLong(queue.getValue().max());
    }
    byte[] used = new byte[value.position()];
    value.get(0, used);
    return Bytes.wrap(used);
  }

  /**
   * Returns the rewinds in all rows of {@link #TABLE}, oldest first.
   *
   * @throws StorageException.Corrupt if a row cannot be read
   */
  public static List<StoreRewind> decode(List<TableRow> rows) {
    SortedMap<Long, StoreRewind> rewinds = new TreeMap<>();
    for (TableRow row : rows) {
      try {
        StoreRewind part = decode(row);
        rewinds.merge(part.atMs(), part, RewindRows::merged);
      } catch (BufferUnderflowException | IllegalArgumentException e) {
        throw new StorageException.Corrupt("a row of the table " + TABLE + " is invalid: " + e);
      }
    }
    return List.copyOf(rewinds.values());
  }

  private static StoreRewind decode(TableRow row) {
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    byte version = value.get();
    if (version != VERSION) {
      throw new IllegalArgumentException("unknown version " + version);
    }
    boolean exact = value.get() != 0;
    long keptUntilMs = value.getLong();
    long lostUntilMs = value.getLong();
    SortedMap<QueueId, QueueBounds> queues = new TreeMap<>();
    while (value.hasRemaining()) {
      byte[] topic = new byte[Short.toUnsignedInt(value.getShort())];
      value.get(topic);
      queues.put(
          new QueueId(new String(topic, StandardCharsets.UTF_8), value.getInt()),
          new QueueBounds(value.getLong(), value.getLong()));
    }
    long atMs = ByteBuffer.wrap(row.key().toArray()).getLong();
    return new StoreRewind(atMs, keptUntilMs, lostUntilMs, exact, queues);
  }

  private static StoreRewind merged(StoreRewind first, StoreRewind next) {
    SortedMap<QueueId, QueueBounds> queues = new TreeMap<>(first.queues());
    queues.putAll(next.queues());
    return new StoreRewind(
        first.atMs(), first.keptUntilMs(), first.lostUntilMs(), first.exact(), queues);
  }
}
