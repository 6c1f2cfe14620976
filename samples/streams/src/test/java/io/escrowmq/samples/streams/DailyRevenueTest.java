package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.streams.DailyRevenue.Order;
import io.escrowmq.samples.streams.DailyRevenue.Revenue;
import io.escrowmq.streams.TestStreams;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class DailyRevenueTest {
  private static final Instant MIDNIGHT_IN_BERLIN = Instant.parse("2026-01-04T23:00:00Z");

  @Test
  void aDayTakesOrdersUntilTwoHoursAfterItsEnd() {
    Instant noon = MIDNIGHT_IN_BERLIN.plus(Duration.ofHours(12));
    TestStreams streams = TestStreams.of(DailyRevenue.topology(), noon);
    streams.send("orders", new Order("bakery", 250, noon));
    streams.advance(Duration.ofHours(13));
    streams.send("orders", new Order("bakery", 100, noon));
    assertThat(streams.read("revenue", json(Revenue.class))).isEmpty();

    streams.advance(Duration.ofHours(1));
    streams.send("orders", new Order("bakery", 999, noon));

    assertThat(streams.read("revenue", json(Revenue.class)))
        .containsExactly(new Revenue("bakery", MIDNIGHT_IN_BERLIN, 350));
    assertThat(streams.read("late-orders", json(Order.class)))
        .containsExactly(new Order("bakery", 999, noon));
  }
}
