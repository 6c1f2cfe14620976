package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A closing window has the results a, b and c, of which b fails after it has produced outputs. */
final class IsolatedFailuresTest {
  private static final Format<String> TEXT = Format.text();
  private final Topology topology = Topology.of("isolated");
  private final Stream<String> input = topology.stream("in", TEXT);
  private final Stream<String> results =
      input
          .keyBy("k", it -> it, TEXT)
          .window(Windows.tumbling(Duration.ofSeconds(1)))
          .whenClosed()
          .count("counts")
          .changes()
          .flatMap(it -> List.of("a", "b", "c"), TEXT)
          .isolateFailures("results", TEXT);
  private String failing = "b";

  private Topology failingAfterOutputs() {
    results.to("out");
    results.keyBy("again", it -> "all", TEXT).latest("last").changes().to("repartitioned");
    results.withEventTime(it -> Instant.EPOCH).peek(it -> assertThat(it).isNotEqualTo(failing));
    return topology;
  }

  private TestStreams closeWindow(OnPoison poison) {
    TestStreams streams = TestStreams.of(failingAfterOutputs(), Instant.EPOCH, poison);
    streams.send("in", "key");
    streams.crash();
    streams.advance(Duration.ofHours(1));
    return streams;
  }

  @ParameterizedTest
  @CsvSource({"SKIP, 0", "DEAD_LETTER, 1"})
  void onlyTheFailingResultIsMissing(OnPoison poison, int deadLetters) {
    TestStreams streams = closeWindow(poison);
    assertThat(streams.read("out", TEXT)).containsExactly("a", "c");
    assertThat(streams.read("repartitioned", TEXT)).containsExactly("a", "c");
    assertThat(streams.deadLetters()).hasSize(deadLetters);
    assertThat(streams.tasks().stream().mapToLong(Task::failed).sum()).isOne();
  }

  @Test
  void aResentResultKeepsItsKeyAndTime() {
    TestStreams streams = closeWindow(OnPoison.DEAD_LETTER);
    streams.resendDeadLetters();
    assertThat(streams.deadLetters()).hasSize(1);
    failing = "";
    streams.resendDeadLetters();
    assertThat(streams.deadLetters()).isEmpty();
    assertThat(streams.results("out", TEXT))
        .map(it -> it.key() + " " + it.value().orElseThrow() + " " + it.time().toEpochMilli())
        .containsExactly("key a 999", "key c 999", "key b 999");
    assertThat(streams.read("repartitioned", TEXT)).containsExactly("a", "c", "b");
  }

  @Test
  void aResultWithTooManyOutputsFails() {
    results.flatMap(it -> Collections.nCopies(it.equals("a") ? 2_000 : 1, it), TEXT).to("copies");
    assertThat(closeWindow(OnPoison.DEAD_LETTER).read("copies", TEXT)).containsExactly("c");
  }

  @Test
  void stopParksTheTask() {
    assertThatThrownBy(() -> closeWindow(OnPoison.STOP)).hasMessageContaining("is parked");
  }

  @Test
  void theStoredRouteDoesNotChange() {
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(failingAfterOutputs(), OnPoison.DEAD_LETTER);
    cluster.broker(0).append("in", 0, "", 0, TEXT.encode("key"));
    cluster.nowMs += 60_000;
    cluster.settle();
    assertThat(cluster.broker(0).deadLetters())
        .map(it -> it.route() + " " + TEXT.decode(it.body()))
        .containsExactly("results/result:999:a2V5 b");
  }

  @Test
  void aMisplacedOrRepeatedStepIsRejected() {
    assertThatThrownBy(() -> input.isolateFailures("early", TEXT))
        .hasMessageContaining("after keyBy()");
    assertThatThrownBy(() -> results.isolateFailures("results", TEXT))
        .hasMessageContaining("two steps");
  }
}
