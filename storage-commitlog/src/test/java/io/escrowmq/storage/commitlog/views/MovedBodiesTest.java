package io.escrowmq.storage.commitlog.views;

import static io.escrowmq.storage.commitlog.views.IndexBlock.ENTRIES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.FrameEncoder;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The queue index follows every body that retention moves. */
class MovedBodiesTest {

  private static final QueueId QUEUE = new QueueId("payments", 0);

  @TempDir Path directory;

  private final List<BodyRef> expected = new ArrayList<>();
  private long position = 8;

  /** A replay stages everything after the checkpoint before it publishes. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 50, ENTRIES, ENTRIES + 5})
  void movesThatArePublishedTogetherAllTakeEffect(int checkpointed) {
    try (LogViews views = open()) {
      append(views, checkpointed);
      checkpoint(views);
      append(views, ENTRIES + 5 - checkpointed);
      for (int offset : List.of(0, 7, ENTRIES - 1, 7, ENTRIES + 1)) {
        long from = expected.get(offset).position();
        views.stage(new ViewEffect.BodyMoved(queue(views), offset, from, copy(offset)));
      }
      checkpoint(views);
      assertThat(indexed(views)).isEqualTo(expected);
    }
    try (LogViews views = open()) {
      assertThat(indexed(views)).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, MovedBodyRepair.BLOCKS_PER_FLUSH + 1})
  void movesThatAnEarlierReleaseLostAreRepaired(int blocks) {
    try (LogViews views = open()) {
      append(views, blocks * ENTRIES + 5);
      checkpoint(views);
      for (int block = 0; block < blocks; block++) {
        loseMove(views, block * ENTRIES + 3);
        loseMove(views, block * ENTRIES + 4);
      }
      views.store().flushNow();
    }
    // The first repair ends without a checkpoint, like a crash.
    for (int start = 0; start < 2; start++) {
      try (LogViews views = open()) {
        MovedBodyRepair.run(views.store());
        assertThat(indexed(views)).isEqualTo(expected);
      }
    }
  }

  @Test
  void aBlockThatAnEarlierReleaseReplacedWithItsFirstSpanIsRefused() {
    try (LogViews views = open()) {
      append(views, 1);
      checkpoint(views);
      byte[] key = IndexBlockStore.key(queue(views).uid(), 0);
      IndexBlock outdated = IndexBlock.decode(0, views.store().get(ViewFamily.BLOCKS, key));
      append(views, ENTRIES);
      checkpoint(views);
      ViewWriteBatch batch = views.store().newWriteBatch();
      batch.put(ViewFamily.BLOCKS, key, outdated.moved(3, copy(3)).encode(ENTRIES));
      batch.write();

      assertThatThrownBy(() -> indexed(views))
          .hasMessageContaining("payments-0 for offsets 0 to 127");
      assertThat(views.queuesView().entries(queue(views), ENTRIES, ENTRIES + 1)).hasSize(1);
    }
  }

  @Test
  void aStartDoesNotCheckBodiesBeforeTheLastCheckpoint() {
    try (LogViews views = open()) {
      append(views, ENTRIES);
      List<BodyRef> originals = List.copyOf(expected);
      loseMove(views, 3);
      checkpoint(views);
      MovedBodyRepair.run(views.store());
      assertThat(indexed(views)).isEqualTo(originals);
    }
  }

  private LogViews open() {
    LogViews views = LogViews.open(directory, _ -> 0);
    views.store().setUsableBytes(1L << 40);
    return views;
  }

  private static QueueState queue(LogViews views) {
    return views.queuesView().findOrCreate(QUEUE, 8);
  }

  private void append(LogViews views, int count) {
    QueueState queue = queue(views);
    for (int i = 0; i < count; i++, position += 8) {
      BodyRef body = new BodyRef(position, 0, 1 + i);
      expected.add(body);
      views.stage(
          new ViewEffect.Visible(queue, queue.takeOffsets(1), position, body, 1, IndexKeys.NONE));
    }
  }

  private BodyRef copy(int offset) {
    int size = expected.get(offset).size();
    expected.set(offset, new BodyRef(position, FrameEncoder.MOVED_BODY_OFFSET, size));
    position += 8;
    return expected.get(offset);
  }

  /** Records the position of a copy, and leaves the index unchanged. */
  private void loseMove(LogViews views, int offset) {
    ViewWriteBatch batch = views.store().newWriteBatch();
    batch.putKey(
        ViewFamily.BODIES, ViewKeys.body(copy(offset).position(), queue(views).uid(), offset));
    batch.write();
  }

  private void checkpoint(LogViews views) {
    views.publish();
    views.checkpoint(new LogViews.Checkpoint(1, position, 1, LogViews.AppliedEntry.NONE), true);
  }

  private List<BodyRef> indexed(LogViews views) {
    List<BodyRef> bodies = new ArrayList<>();
    for (int from = 0; from < expected.size(); from += ENTRIES) {
      views
          .queuesView()
          .entries(queue(views), from, expected.size())
          .forEach(entry -> bodies.add(entry.body()));
    }
    return bodies;
  }
}
