package io.escrowmq.storage.commitlog.views;

import io.escrowmq.storage.commitlog.log.FrameEncoder;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the queue index of a store that a release up to ab151b06 has written. When retention
 * moved several bodies of one index block together, those releases kept only the last change of the
 * block. The copies are in the log, and the family {@code BODIES} has their positions.
 */
public final class MovedBodyRepair {

  private static final Logger LOG = LoggerFactory.getLogger(MovedBodyRepair.class);

  /** Bounds the memory of a repair: a block takes about 4 KiB. */
  static final int BLOCKS_PER_FLUSH = 2048;

  private final ViewStore store;
  private final IndexBlockStore blocks;
  private long repaired;

  private MovedBodyRepair(ViewStore store) {
    this.store = store;
    this.blocks = new IndexBlockStore(store);
  }

  /**
   * Checks the bodies that were written since the last checkpoint of a release without the fault.
   * Must run before the log is replayed, because a flush may only contain a checkpoint's state.
   */
  public static void run(ViewStore store) {
    MovedBodyRepair repair = new MovedBodyRepair(store);
    long from = MetadataRows.number(store, MetadataRows.BODIES_CHECKED_POSITION);
    store.scan(
        ViewFamily.BODIES,
        ViewKeys.body(from, 0, 0),
        (key, _) -> {
          ByteBuffer fields = ByteBuffer.wrap(key);
          repair.check(fields.getLong(), fields.getLong(), fields.getLong());
          return true;
        });
    if (repair.repaired > 0) {
      repair.write();
      LOG.warn(
          "repaired the index of {} delayed or transactional messages that an earlier release"
              + " had made unreadable; a group that skipped them needs an offset reset",
          repair.repaired);
    }
  }

  private void check(long bodyPosition, long queueUid, long offset) {
    IndexBlock block = blocks.fullForUpdate(queueUid, offset);
    if (block == null) {
      return;
    }
    BodyRef indexed = block.get(offset).body();
    if (indexed.position() < bodyPosition) {
      BodyRef copy = new BodyRef(bodyPosition, FrameEncoder.MOVED_BODY_OFFSET, indexed.size());
      blocks.stage(queueUid, block.moved(offset, copy));
      repaired++;
    }
    if (blocks.stagedCount() == BLOCKS_PER_FLUSH) {
      write();
      if (store.hasRoomForFlush()) {
        store.flushNow();
      }
    }
  }

  private void write() {
    ViewWriteBatch batch = store.newWriteBatch();
    blocks.drainTo(batch);
    batch.write();
  }
}
