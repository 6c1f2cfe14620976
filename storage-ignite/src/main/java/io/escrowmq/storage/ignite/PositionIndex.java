package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_POSITION;

import io.escrowmq.database.store.writing.GroupOverlay;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ignite.table.Tuple;

/**
 * Finds a message by its position without SQL, because a backup does that for every decision. The
 * positions since the last checkpoint of {@link QueueRows} are in memory. Older ones are in {@code
 * mq_position}: a row has the queue id (int32) and offset (int64) of 256 positions, big-endian,
 * with zeros for unused positions. Written by one thread, and read by any.
 */
final class PositionIndex {

  static final int BLOCK_POSITIONS = 256;

  private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;

  private final Map<Long, Location> unsaved = new ConcurrentHashMap<>();

  private record Location(int queueId, long offset) {}

  void add(long position, int queueId, long offset) {
    unsaved.put(position, new Location(queueId, offset));
  }

  void clear() {
    unsaved.clear();
  }

  /** Returns the row of {@code mq_message}, unless it has been deleted. */
  Optional<Tuple> find(StoreReader reader, long position) {
    return Optional.ofNullable(unsaved.get(position))
        .or(() ->
            readBlock(reader, Math.floorDiv(position, BLOCK_POSITIONS))
                .map(block ->
                    new Location(
                        block.getInt(indexOf(position)),
                        block.getLong(indexOf(position) + Integer.BYTES))))
        .flatMap(location -> reader.get(MQ_MESSAGE, location.queueId, location.offset));
  }

  /** Writes the unsaved positions and those of the group, which follow {@code savedPosition}. */
  void checkpoint(StoreReader reader, long savedPosition, GroupOverlay group, RowChanges changes) {
    Map<Long, Location> all = new HashMap<>(unsaved);
    group.visible.forEach(
        visible -> all.put(visible.position(), new Location(visible.head().id, visible.offset())));
    Map<Long, ByteBuffer> blocks = new HashMap<>();
    long partial = savedPosition / BLOCK_POSITIONS;
    readBlock(reader, partial).ifPresent(block -> blocks.put(partial, block));
    all.forEach((position, location) ->
        blocks
            .computeIfAbsent(
                position / BLOCK_POSITIONS, _ -> ByteBuffer.allocate(BLOCK_POSITIONS * ENTRY_BYTES))
            .position(indexOf(position))
            .putInt(location.queueId)
            .putLong(location.offset));
    blocks.forEach((number, block) -> {
      byte[] entries = new byte[block.capacity()];
      block.get(0, entries);
      changes.upsert(MQ_POSITION, number).set("entries", entries);
    });
  }

  private static Optional<ByteBuffer> readBlock(StoreReader reader, long number) {
    return reader.get(MQ_POSITION, number).map(row -> ByteBuffer.wrap(row.bytesValue("entries")));
  }

  private static int indexOf(long position) {
    return Math.floorMod(position, BLOCK_POSITIONS) * ENTRY_BYTES;
  }
}
