package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HoldPageTest {

  private static final int HOLDS = 200;
  private static final byte[] END = {(byte) (HoldKind.TRANSACTION.code() + 1)};

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void aPageHasTheFirstHoldsWhereverTheyAre(long seed) {
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      TreeMap<HoldId, HoldEntry> all = new TreeMap<>();
      List<HoldEntry> young = new ArrayList<>();
      TreeMap<HoldId, HoldEntry> stored = new TreeMap<>();
      for (int i = 0; i < HOLDS; i++) {
        HoldEntry hold = hold(random.nextInt(-HOLDS, HOLDS));
        all.put(hold.id(), hold);
        int where = random.nextInt(3);
        // Some holds are both in memory and in the database, as during an eviction.
        if (where != 0) {
          young.add(hold);
        }
        if (where != 1) {
          stored.put(hold.id(), hold);
        }
      }
      Collections.shuffle(young, random);
      HoldId after = hold(random.nextInt(-HOLDS, HOLDS)).id();
      int limit = random.nextInt(1, 2 * HOLDS);

      assertThat(page(after, limit, young, stored))
          .as("seed %d, round %d", seed, round)
          .isEqualTo(all.tailMap(after, false).values().stream().limit(limit).toList());
    }
  }

  private static List<HoldEntry> page(
      HoldId after, int limit, List<HoldEntry> young, NavigableMap<HoldId, HoldEntry> stored) {
    HoldPage page =
        new HoldPage(
            hold -> RowKeys.ofKind(hold.kind(), hold.id()),
            RowKeys.after(RowKeys.ofKind(HoldKind.TRANSACTION, after)),
            END,
            limit);
    young.forEach(page::buffered);
    for (HoldEntry hold : stored.tailMap(after, false).values()) {
      if (page.isFull()) {
        break;
      }
      page.stored(hold);
    }
    return page.holds();
  }

  private static HoldEntry hold(int number) {
    return new HoldEntry(
        new HoldId(number, 7), new QueueId("t", 0), HoldKind.TRANSACTION, 1, 2, Bytes.EMPTY);
  }
}
