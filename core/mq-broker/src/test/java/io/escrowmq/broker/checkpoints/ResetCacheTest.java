package io.escrowmq.broker.checkpoints;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ResetCacheTest {
  private static final Bytes FIRST = Bytes.utf8("first");
  private static final Bytes SECOND = Bytes.utf8("second");
  private static final QueueResets RESET = QueueResets.NONE.plus(new QueueResets.Reset(5, 2));

  private final Map<Bytes, QueueResets> store = new HashMap<>();
  private int scans;
  private final ResetCache cache =
      new ResetCache(_ -> {
        scans++;
        return Map.copyOf(store);
      });

  @Test
  void aGroupIsScannedOnceUntilItIsForgotten() {
    store.put(FIRST, RESET);
    assertThat(cache.get("g")).containsOnlyKeys(FIRST);
    assertThat(cache.get("g")).containsOnlyKeys(FIRST);
    assertThat(scans).isOne();

    cache.forget("g");
    store.clear();
    assertThat(cache.get("g")).isEmpty();
  }

  @Test
  void aLateOrPartialWriteCountsAsFarAsItIsStored() {
    assertThat(cache.get("g")).isEmpty();
    cache.beforeWrite("g", Map.of(FIRST, RESET, SECOND, RESET));
    assertThat(cache.get("g")).isEmpty();
    store.put(FIRST, RESET);
    assertThat(cache.get("g")).containsOnlyKeys(FIRST);
    store.put(SECOND, RESET);
    assertThat(cache.get("g")).containsOnlyKeys(FIRST, SECOND);

    scans = 0;
    assertThat(cache.get("g")).containsOnlyKeys(FIRST, SECOND);
    assertThat(scans).isZero();
  }
}
