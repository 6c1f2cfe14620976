package io.escrowmq.storage.jdbc.writing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.storage.jdbc.writing.HoldCountCache.TableCount;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HoldCountCacheTest {
  private final HoldCountCache cache = new HoldCountCache();

  @Test
  void theWriterCommitsDuringTheCountAndEachCommitCountsOnce() {
    cache.committed(1, holds(1));
    cache.get(() -> {
      CompletableFuture.runAsync(
              () -> {
                cache.committed(2, holds(10));
                cache.committed(3, holds(100));
              })
          .join();
      return new TableCount(2, holds(11));
    });
    assertThat(cached()).isEqualTo(holds(111));
    cache.committed(4, holds(-111));
    assertThat(cached()).isEmpty();
  }

  @Test
  void aCommitThatTheCountSawBeforeTheWriterCountsOnce() {
    cache.get(() -> new TableCount(2, holds(10)));
    cache.committed(2, holds(10));
    assertThat(cached()).isEqualTo(holds(10));
  }

  @Test
  void aCountThatOverlapsANewSessionIsNotKept() {
    cache.get(() -> {
      cache.reset();
      return new TableCount(9, holds(9));
    });
    assertThat(cache.get(() -> new TableCount(5, holds(5)))).isEqualTo(holds(5));
    cache.committed(6, holds(1));
    assertThat(cached()).isEqualTo(holds(6));
  }

  @Test
  void theTableIsCountedAgainAfterAFailureOrAContradiction() {
    assertThatThrownBy(this::cached).isInstanceOf(IllegalStateException.class);
    assertThat(cache.get(() -> new TableCount(1, holds(1)))).isEqualTo(holds(1));
    cache.committed(2, holds(-2));
    assertThat(cache.get(() -> new TableCount(2, holds(7)))).isEqualTo(holds(7));
  }

  private Map<HoldGroup, Long> cached() {
    return cache.get(() -> {
      throw new IllegalStateException("the table was counted");
    });
  }

  private static Map<HoldGroup, Long> holds(long count) {
    return Map.of(new HoldGroup(HoldKind.DELAY, "orders"), count);
  }
}
