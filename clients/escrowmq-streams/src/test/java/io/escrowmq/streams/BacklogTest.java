package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** With a backlog, a task runner builds further commits while an earlier commit is in flight. */
final class BacklogTest {

  private static final Format<String> TEXT = Format.text();
  private static final int EVENTS = 30_000;
  private static final int KEYS = 500;

  private final Topology topology = Topology.of("backlog");
  private int parsed;

  private MemoryCluster withBacklog() {
    topology.stream("in", TEXT)
        .filter(it -> ++parsed > 0)
        .keyBy("by-key", it -> it, TEXT)
        .count("counts")
        .changes((key, count) -> key + " " + count, TEXT)
        .to("out");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    for (int i = 0; i < EVENTS; i++) {
      cluster.broker(0).append("in", i, "", 0, TEXT.encode("k" + i % KEYS));
    }
    return cluster;
  }

  private static void assertEachCountOnce(MemoryCluster cluster, String run) {
    List<String> expected =
        IntStream.range(0, EVENTS).mapToObj(i -> "k" + i % KEYS + " " + (1 + i / KEYS)).toList();
    assertThat(cluster.texts("out").stream().sorted().toList())
        .as(run)
        .isEqualTo(expected.stream().sorted().toList());
  }

  @Test
  void aCommitIsSentOnlyWhenTheOneBeforeItIsApplied() {
    MemoryCluster cluster = withBacklog();
    FaultyBrokerConnection.Faults faults = FaultyBrokerConnection.Faults.none();
    List<Integer> aheadOfTheBroker = new ArrayList<>();
    cluster.network =
        broker ->
            new FaultyBrokerConnection(broker, faults) {
              @Override
              public CompletionStage<Commit.Verdict> commit(Commit request) {
                return faults.later(() -> {
                  aheadOfTheBroker.add(
                      parsed - cluster.results("out").size() - request.outputs().size());
                  return broker.commit(request).thenApply(BacklogTest::applied);
                });
              }
            };
    cluster.start(topology, OnPoison.STOP);
    cluster.settle(faults);

    assertEachCountOnce(cluster, "calm");
    assertThat(parsed).as("no cycle was done twice").isEqualTo(EVENTS);
    assertThat(aheadOfTheBroker).anyMatch(events -> events > 4_000);
  }

  private static Commit.Verdict applied(Commit.Verdict verdict) {
    assertThat(verdict).isEqualTo(Commit.Verdict.APPLIED);
    return verdict;
  }

  @Test
  void commitsThatWaitAreForgottenWithTheOneThatFails() {
    for (int seed = 0; seed < 4; seed++) {
      BacklogTest run = new BacklogTest();
      assertEachCountOnce(
          run.disturbed(new Random(seed), seed % 2 == 0 ? 0 : 1 << 20), "seed " + seed);
      assertThat(run.parsed)
          .as("events of forgotten cycles, seed %s", seed)
          .isGreaterThan(EVENTS + 4_000);
    }
  }

  private MemoryCluster disturbed(Random random, long memoryBytes) {
    MemoryCluster cluster = withBacklog();
    FaultyBrokerConnection.Faults faults = new FaultyBrokerConnection.Faults(random);
    cluster.network = broker -> new FaultyBrokerConnection(broker, faults);
    cluster.memoryBytes = memoryBytes;
    StreamsInstance.Worker worker = cluster.start(topology, OnPoison.STOP).workers().get(0);
    for (int step = 0; step < 60; step++) {
      if (random.nextInt(8) == 0) {
        cluster.broker(0).refuseNextCommit();
      }
      cluster.step(worker);
      if (random.nextInt(3) == 0) {
        faults.deliverOne();
      }
    }
    cluster.settle(faults);
    return cluster;
  }
}
