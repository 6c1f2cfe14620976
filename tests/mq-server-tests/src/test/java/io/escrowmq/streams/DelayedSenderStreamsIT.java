package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.streams.CountingCluster.Counting;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Window totals on two shards equal a recount, however late an outbox's backlog is read. */
final class DelayedSenderStreamsIT {
  private static final OutboxLease SHOP = new OutboxLease("shop", 1, "relay");

  @AutoClose private final CountingCluster cluster = new CountingCluster(Counting.WINDOWS);

  /** The event after the outbox has caught up, and before the application starts again. */
  enum Interruption {
    NOTHING,
    RESTART,
    TWO_DAYS,
    DISMISSAL,
    RESTART_AND_RESET
  }

  private OutboxServices outboxes() {
    return cluster.shard(0).broker().outboxes();
  }

  /** Relays one row for each key to the first shard. */
  private void relay(long createdMs) {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    List<SendRequest> rows =
        IntStream.range(0, CountingCluster.KEYS)
            .mapToObj(key -> {
              String body = "k" + key + " " + createdMs / 1_000 * 1_000;
              return new SendRequestBuilder("in")
                  .sender("producers", "", address, createdMs)
                  .queue(key % RestorableShard.QUEUES)
                  .contents("", ByteBuffer.wrap(body.getBytes(UTF_8)))
                  .build();
            })
            .toList();
    long sequence = outboxes().claim(SHOP).toCompletableFuture().join().sequence();
    outboxes()
        .append(new OutboxBatch(SHOP, sequence, Bytes.utf8("rows" + sequence), rows))
        .toCompletableFuture()
        .join();
  }

  private void report() {
    outboxes().report(SHOP, OutboxReport.NONE).toCompletableFuture().join();
  }

  private void settle() {
    for (int round = 0; round < 4; round++) {
      report();
      cluster.settle();
    }
  }

  @BeforeEach
  void countPunctualRows() {
    cluster.start();
    relay(cluster.time.nowMs());
    settle();
    report();
  }

  /** The relay is down for ten minutes, while a producer sends to the other shard. */
  private void relayAfterAnOutage() {
    long stoppedMs = cluster.time.nowMs();
    cluster.time.advance(Duration.ofMinutes(5));
    cluster.sendKeys(cluster.shard(1), 1);
    cluster.time.advance(Duration.ofMinutes(5));
    relay(stoppedMs + 60_000);
    relay(stoppedMs + 400_000);
    // The broker stores a report each minute, so the last one is fresh after a restart.
    for (int i = 0; i < 13; i++) {
      report();
      cluster.time.advance(Duration.ofSeconds(5));
    }
  }

  private void assertTotalsEqualTheRecount() {
    assertThat(cluster.counts()).hasSize(4 * CountingCluster.KEYS).isEqualTo(cluster.recount());
    assertThat(cluster.stops()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aStoppedApplicationCountsTheDelayedRows(Interruption interruption) {
    cluster.stop();
    relayAfterAnOutage();
    switch (interruption) {
      case NOTHING -> {}
      case RESTART -> cluster.shards.forEach(RestorableShard::restart);
      case TWO_DAYS -> cluster.time.advance(Duration.ofDays(2));
      case DISMISSAL -> assertThat(outboxes().admin().dismiss(SHOP.source())).isTrue();
      case RESTART_AND_RESET -> {
        cluster.shards.forEach(RestorableShard::restart);
        cluster.reset();
      }
    }

    cluster.start();
    settle();

    assertTotalsEqualTheRecount();
  }

  @Test
  void theDelayedRowsCountIfTheOtherShardIsReadLater() {
    relayAfterAnOutage();
    cluster.settleOnly(cluster.shard(0));

    settle();

    assertTotalsEqualTheRecount();
  }
}
