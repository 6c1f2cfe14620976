package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static io.escrowmq.streams.Format.text;

import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/**
 * Sums each shop's revenue per day. Orders that arrive more than two hours after the end of their
 * day go to a separate topic.
 */
final class DailyRevenue {
  private DailyRevenue() {}

  record Order(String shop, long cents, Instant at) {}

  record Revenue(String shop, Instant day, long cents) {}

  static Topology topology() {
    Topology topology = Topology.of("revenue");
    topology.stream("orders", json(Order.class))
        .timestamps(Order::at)
        .keyBy("by-shop", Order::shop, text())
        .window(Windows.days(ZoneId.of("Europe/Berlin")).grace(Duration.ofHours(2)))
        .whenClosed()
        .late("late-orders")
        .sum("per-day", Order::cents)
        .changes((day, cents) -> new Revenue(day.key(), day.start(), cents), json(Revenue.class))
        .to("revenue");
    return topology;
  }
}
