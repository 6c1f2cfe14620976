package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.streams.internal.MemoryBroker;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A message arrives before every fetch, so no response shows a queue as fully processed. */
final class SteadyInputTest {

  private static final Format<String> TEXT = Format.text();

  private int sent;

  @ParameterizedTest
  @CsvSource({"1, 1", "1, 2", "2, 1", "3, 3"})
  void anOrderedTopologyKeepsUpWithInputThatNeverPauses(int brokers, int instances) {
    MemoryCluster cluster = new MemoryCluster(brokers, 1, List.of("payments", "cards"));
    cluster.network = broker -> withSteadyInput(cluster, (MemoryBroker) broker);
    IntStream.range(0, instances).forEach(it -> cluster.start(lookup(), OnPoison.STOP));

    for (int period = 0; period < 3; period++) {
      List<String> due = IntStream.range(0, sent).mapToObj(it -> "k" + it).toList();
      IntStream.range(0, 30).forEach(it -> cluster.workers().forEach(cluster::step));

      assertThat(sent).isGreaterThan(due.size());
      assertThat(cluster.texts("joined")).containsAll(due).doesNotHaveDuplicates();
    }
  }

  /** {@link FaultyBrokerConnection} asserts that reports carry the revision of their tasks. */
  @Test
  void aRevisionThatArrivesDuringABatchWithholdsTheReports() {
    MemoryCluster cluster = new MemoryCluster(1, 1, List.of("payments", "cards"));
    MemoryBroker broker = cluster.broker(0);
    cluster.network =
        unused ->
            new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
              @Override
              public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
                if (sent < 60_000 && !request.options().reports().isEmpty()) {
                  IntStream.range(0, 6_000).forEach(it -> send(cluster, broker));
                  if (sent / 6_000 % 3 == 0) {
                    broker.resume(false); // increments the revision
                  }
                }
                return super.events(request);
              }
            };
    send(cluster, broker);
    IntStream.range(0, 2).forEach(it -> cluster.start(lookup(), OnPoison.STOP));

    cluster.settle();

    assertThat(cluster.texts("joined")).hasSize(60_001).doesNotHaveDuplicates();
  }

  private void send(MemoryCluster cluster, MemoryBroker broker) {
    String card = "k" + sent++;
    broker.append("payments", 0, card, cluster.nowMs, TEXT.encode(card));
    cluster.endMillisecond();
  }

  private FaultyBrokerConnection withSteadyInput(MemoryCluster cluster, MemoryBroker broker) {
    return new FaultyBrokerConnection(broker, FaultyBrokerConnection.Faults.none()) {
      @Override
      public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
        send(cluster, broker);
        return super.events(request);
      }
    };
  }

  private static Topology lookup() {
    Topology topology = Topology.of("lookup");
    topology.stream("payments", TEXT)
        .keyBy("by-card", it -> it, TEXT)
        .leftJoin(topology.table("cards", it -> it, TEXT, TEXT), (card, row) -> card, TEXT)
        .to("joined");
    return topology;
  }
}
