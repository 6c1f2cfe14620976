package io.escrowmq.links.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.links.protocol.ResumeSimulation.Result;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class ResumeRulesTest {

  private static Map<Result, Long> simulate(int histories, boolean useIncarnations) {
    Map<Result, Long> results =
        new SplittableRandom(Seeds.seed("ResumeRulesTest"))
            .longs(histories)
            .mapToObj(seed -> new ResumeSimulation(seed, useIncarnations).run())
            .collect(Collectors.groupingBy(it -> it, Collectors.counting()));
    System.out.println(
        "histories " + (useIncarnations ? "with" : "without") + " incarnations: " + results);
    return results;
  }

  @Test
  void noHistoryLosesRepeatsOrReordersAMessage() {
    int histories = Boolean.getBoolean("escrowmq.campaign") ? 120_000 : 30_000;
    Map<Result, Long> results = simulate(histories, true);
    assertThat(results).doesNotContainKey(Result.WRONG);
    assertThat(results.get(Result.EXACT)).isGreaterThan(histories * 5L / 6);
  }

  @Test
  void offsetsAloneFailInTheSameSimulation() {
    assertThat(simulate(2_000, false).get(Result.WRONG)).isGreaterThan(100);
  }

  @Test
  void aResumedSnapshotOfARunningSourceStopsTheQueue() {
    List<Incarnation> running = List.of(new Incarnation(0, 7, 0), new Incarnation(1, 8, 0));
    QueueId queue = new QueueId("t", 0);
    LinkPosition resumed =
        new ResumeRules(SourceHistory.EMPTY.accept(running), running)
            .resume(
                LinkPosition.initial(queue, new LinkPosition.Target(queue, ""), 5),
                new SourceDescription.SourceQueue(
                    queue, new QueueBounds(0, 9), -1, SourceDescription.Comparison.DIFFERS, 0));
    assertThat(resumed.state()).isEqualTo(LinkPosition.State.DIVERGED);
  }
}
