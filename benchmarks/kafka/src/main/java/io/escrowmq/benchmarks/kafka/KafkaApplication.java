package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KGroupedStream;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.WindowedSerdes;

/**
 * Runs the benchmark's stateless, count and windowed topologies on Kafka Streams. Counts and
 * windowed keys are written with the binary serdes of Kafka Streams.
 */
public final class KafkaApplication {
  private KafkaApplication() {}

  /** The arguments are settings that override those of {@link KafkaSettings}. */
  public static void main(String[] arguments) {
    Application.serve((job, parser) -> start(job, parser, List.of(arguments)));
  }

  private static KafkaStreams start(Job job, Function<byte[], Payment> parser, List<String> given) {
    List<List<String>> settings =
        List.of(
            List.of("application.id=" + job.name()),
            KafkaSettings.APPLICATION,
            KafkaSettings.of(job.part()),
            given);
    KafkaStreams streams =
        new KafkaStreams(topology(job, parser), new StreamsConfig(KafkaSettings.map(settings)));
    streams.setStateListener((state, _) -> {
      if (state == KafkaStreams.State.ERROR) {
        System.exit(1);
      }
    });
    streams.start();
    return streams;
  }

  private static Topology topology(Job job, Function<byte[], Payment> parser) {
    Serde<Payment> json = serde(Payment::json, parser);
    Consumed<String, Payment> consumed = Consumed.with(Serdes.String(), json);
    if (job.shape() == Job.Shape.WINDOWED) {
      consumed = consumed.withTimestampExtractor((event, _) -> ((Payment) event.value()).atMs());
    }
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, Payment> payments = builder.stream(job.input(), consumed);
    switch (job.shape()) {
      case FILTER, WINDOW, JOIN, PATTERN ->
          throw new IllegalArgumentException(job.shape() + " is an SQL query");
      case STATELESS ->
          payments
              .filter((_, payment) -> payment.costsFee())
              .mapValues(Payment::fee)
              .to(
                  job.output(),
                  Produced.with(Serdes.String(), serde(Payment.Fee::json, Payment.Fee::parse)));
      case COUNT ->
          byCard(job, payments, json)
              .count()
              .toStream()
              .to(job.output(), Produced.with(Serdes.String(), Serdes.Long()));
      case WINDOWED ->
          byCard(job, payments, json)
              .windowedBy(TimeWindows.ofSizeAndGrace(Job.WINDOW, job.grace()))
              .count()
              .toStream()
              .to(
                  job.output(),
                  Produced.with(
                      WindowedSerdes.timeWindowedSerdeFrom(String.class, Job.WINDOW.toMillis()),
                      Serdes.Long()));
    }
    return builder.build();
  }

  private static KGroupedStream<String, Payment> byCard(
      Job job, KStream<String, Payment> payments, Serde<Payment> json) {
    Grouped<String, Payment> grouped = Grouped.with(Serdes.String(), json);
    return job.rekey()
        ? payments.groupBy((_, payment) -> payment.card(), grouped)
        : payments.groupByKey(grouped);
  }

  private static <V> Serde<V> serde(Function<V, byte[]> encode, Function<byte[], V> decode) {
    return Serdes.serdeFrom((_, value) -> encode.apply(value), (_, bytes) -> decode.apply(bytes));
  }
}
