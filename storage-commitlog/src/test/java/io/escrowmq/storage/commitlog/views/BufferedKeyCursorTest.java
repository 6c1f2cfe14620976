package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rocksdb.files.RowKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Verifies searches for a key that very many messages share. */
class BufferedKeyCursorTest {

  private static final long HASH = 42;
  private static final int REPEATED = 100_000;
  private static final int PAGE = 32;

  private final RowBuffer rows = RowBuffer.plain(3, 1 << 18);

  /** Every second row has another hash; two messages share each millisecond. */
  private void fill() {
    for (int i = 0; i < REPEATED; i++) {
      rows.add(HASH, HASH, 1000 + i / 2, i);
      rows.add(HASH + 1, HASH + 1, 1000 + i / 2, i);
    }
    rows.publish();
  }

  @Test
  void aPageLooksAtFewOfThem() {
    fill();
    byte[] from = KeyIndex.key(HASH, Long.MAX_VALUE / 2, Long.MAX_VALUE);
    long next = REPEATED;
    for (int page = 0; page < 50; page++) {
      BufferedKeyCursor keys = new BufferedKeyCursor(List.of(rows), HASH, 0, from);
      for (int i = 0; i < PAGE; i++) {
        byte[] key = keys.peek();
        next--;
        assertThat(key).isEqualTo(KeyIndex.key(HASH, 1000 + next / 2, next));
        from = RowKeys.after(key);
        keys.skip();
      }
      assertThat(keys.rowsExamined()).isLessThanOrEqualTo(BufferedKeyCursor.BATCH_SIZE);
    }
  }

  @Test
  void allAreFoundInOrderAlsoWhenOlderOnesCameLater() {
    fill();
    rows.markUnsorted();
    rows.add(HASH, HASH, 999, REPEATED);
    rows.publish();
    BufferedKeyCursor keys =
        new BufferedKeyCursor(
            List.of(rows), HASH, 0, KeyIndex.key(HASH, 1000 + REPEATED / 20, Long.MAX_VALUE));
    List<Long> found = new ArrayList<>();
    for (byte[] key = keys.peek(); key != null; key = keys.peek()) {
      found.add(~ByteBuffer.wrap(key).getLong(20));
      keys.skip();
    }
    List<Long> expected =
        new ArrayList<>(LongStream.rangeClosed(0, REPEATED / 10 + 1).boxed().toList().reversed());
    expected.add((long) REPEATED);
    assertThat(found).isEqualTo(expected);
  }
}
