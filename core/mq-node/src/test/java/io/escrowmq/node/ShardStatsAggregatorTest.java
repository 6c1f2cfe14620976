package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ShardStatsAggregatorTest {

  private static final String DEAD = "broker-dead-letter-messages-total";
  private static final String BUCKET = "broker-acknowledge-us-bucket-1000";

  private final ShardStatsAggregator<Shard> figures =
      new ShardStatsAggregator<>(Shard::now, Shard::last);

  /** A shard with figures that a test sets. */
  private static final class Shard {
    final Map<String, Long> figures = new HashMap<>();
    boolean closed;

    Shard(Map<String, Long> figures) {
      this.figures.putAll(figures);
    }

    Map<String, Long> now() {
      if (closed) {
        throw new StorageException.Closed();
      }
      return figures;
    }

    Map<String, Long> last() {
      return figures;
    }
  }

  @Test
  void agesRoomAndWhatAllShardsHaveAreNotAddedUp() {
    Map<String, Long> each =
        Map.of(
            "broker-transactions-oldest-open-ms",
            20_000L,
            "broker-forward-oldest-ms",
            7L,
            "storage-free-bytes",
            500L,
            "storage-disk-used-percent",
            40L,
            "broker-topics",
            12L,
            "broker-transactions-open",
            3L,
            DEAD,
            1L);
    Shard other = new Shard(each);
    other.figures.put("broker-transactions-oldest-open-ms", 21_000L);
    other.figures.put("storage-free-bytes", 499L);

    assertThat(figures.of(List.of(new Shard(each), other, new Shard(each))))
        .containsEntry("broker-transactions-oldest-open-ms", 21_000L)
        .containsEntry("broker-forward-oldest-ms", 7L)
        .containsEntry("storage-free-bytes", 499L)
        .containsEntry("storage-disk-used-percent", 40L)
        .containsEntry("broker-topics", 12L)
        .containsEntry("broker-transactions-open", 9L)
        .containsEntry(DEAD, 3L);
  }

  @Test
  void aShardThatMovesMakesNoOldEventsNew() {
    Shard stays = new Shard(Map.of(DEAD, 60L, BUCKET, 6L, "broker-transactions-open", 1L));
    Shard leaves = new Shard(Map.of(DEAD, 40L, BUCKET, 4L, "broker-transactions-open", 2L));
    assertThat(figures.of(List.of(stays, leaves))).containsEntry(DEAD, 100L);

    leaves.figures.put(DEAD, 41L); // between the last look and its end
    leaves.closed = true;
    assertThat(figures.of(List.of(stays, leaves))).containsEntry(DEAD, 101L);
    for (int look = 0; look < 2; look++) {
      assertThat(figures.of(List.of(stays)))
          .containsEntry(DEAD, 101L)
          .containsEntry(BUCKET, 10L)
          .containsEntry("broker-transactions-open", 1L);
    }

    Shard back = new Shard(Map.of(DEAD, 0L));
    assertThat(figures.of(List.of(stays, back))).containsEntry(DEAD, 101L);
    back.figures.put(DEAD, 5L);
    assertThat(figures.of(List.of(stays, back))).containsEntry(DEAD, 106L);
    assertThat(figures.of(List.of())).containsEntry(DEAD, 106L);
  }
}
