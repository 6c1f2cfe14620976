package io.escrowmq.crash;

import io.escrowmq.streams.Format;
import io.escrowmq.streams.Keyed;
import io.escrowmq.streams.RacingStreamRequests;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Windows;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;

/**
 * The main class of one instance of the campaign's application. Exits when standard input is
 * closed.
 */
final class StreamsMain {
  static final String EVENTS = "stream-events";
  static final String COUNTED = "stream-counted";
  static final String WINDOWS = "stream-windows";
  static final Duration LEASE = Duration.ofSeconds(1);

  /** The length of a window. An event's body is its key and its time in seconds. */
  static final int WINDOW_SECONDS = 10;

  private StreamsMain() {}

  /**
   * Emits every running count of each key, and the final count of each window, which is then summed
   * under a second key.
   */
  static Topology topology() {
    Topology topology = Topology.of("campaign");
    Format<String> text = Format.text();
    Keyed<String, String> keyed =
        topology.stream(EVENTS, text)
            .timestamps(
                it -> Instant.ofEpochSecond(Long.parseLong(it.substring(it.indexOf(' ') + 1))))
            .keyBy("by-key", it -> it.substring(0, it.indexOf(' ')), text);
    keyed.count("counts").changes((key, count) -> key + " " + count, text).to(COUNTED);
    Windows windows = Windows.tumbling(Duration.ofSeconds(WINDOW_SECONDS)).grace(Duration.ZERO);
    keyed
        .window(windows)
        .whenClosed()
        .count("per-key")
        .changes()
        .keyBy("by-parity", count -> count % 2, Format.longs())
        .window(windows)
        .whenClosed()
        .sum("per-parity", count -> count)
        .changes(
            (window, sum) -> window.start().getEpochSecond() + " " + window.key() + " " + sum, text)
        .to(WINDOWS);
    return topology;
  }

  public static void main(String[] arguments) throws IOException {
    // The small cache forces frequent state reads from the broker. No queue ever becomes idle.
    try (Streams _ =
        RacingStreamRequests.start(
            Streams.connect(arguments[0]).lease(LEASE).memory(20_000).idleAfter(Duration.ofDays(1)),
            topology())) {
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }
}
