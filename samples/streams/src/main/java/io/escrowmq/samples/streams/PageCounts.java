package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static io.escrowmq.streams.Format.text;

import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;

/** Counts the clicks on each page, and prints the counts until it is stopped. Without Spring. */
public final class PageCounts {
  private PageCounts() {}

  record Click(String page) {}

  public static void main(String[] arguments) throws InterruptedException {
    String servers = arguments.length > 0 ? arguments[0] : "127.0.0.1:9876";
    Topology topology = Topology.of("page-counts");
    Table<String, Long> counts =
        topology.stream("clicks", json(Click.class))
            .keyBy("by-page", Click::page, text())
            .count("per-page");
    counts.to("page-counts");
    try (Streams streams = Streams.connect(servers).start(topology)) {
      while (true) {
        System.out.println(streams.scan(counts, 100));
        Thread.sleep(2_000);
      }
    }
  }
}
