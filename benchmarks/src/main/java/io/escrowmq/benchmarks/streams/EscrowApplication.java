package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Windows;
import java.time.Instant;
import java.util.function.Function;

/**
 * Runs the benchmark's stateless, count and windowed topologies on the streams library, with the
 * library's default settings.
 */
public final class EscrowApplication {
  private EscrowApplication() {}

  /** The only argument is the name server address. */
  public static void main(String[] arguments) {
    Application.serve((job, parser) -> Streams.connect(arguments[0]).start(topology(job, parser)));
  }

  private static Topology topology(Job job, Function<byte[], Payment> parser) {
    Topology topology = Topology.of(job.name());
    Stream<Payment> payments = topology.stream(job.input(), Format.of(Payment::json, parser));
    switch (job.shape()) {
      case FILTER, WINDOW, JOIN, PATTERN ->
          throw new IllegalArgumentException(job.shape() + " is an SQL query");
      case STATELESS ->
          payments
              .filter(Payment::costsFee)
              .map(Payment::fee, Format.of(Payment.Fee::json, Payment.Fee::parse))
              .to(job.output());
      case COUNT ->
          payments.keyBy("by-card", Payment::card, Format.text()).count("counts").to(job.output());
      case WINDOWED ->
          payments
              .timestamps(payment -> Instant.ofEpochMilli(payment.atMs()))
              .keyBy("by-card", Payment::card, Format.text())
              .window(Windows.tumbling(Job.WINDOW).grace(job.grace()))
              .count("counts")
              .to(job.output());
    }
    return topology;
  }
}
