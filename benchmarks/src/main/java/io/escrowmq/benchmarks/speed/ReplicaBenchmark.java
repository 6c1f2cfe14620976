package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs {@code ./mq bench speed --what replicas}: three replicating servers beside three Kafka
 * brokers. Each turn starts new server processes, and measures their first seconds, their warm
 * state, and a read after the leader has stopped.
 */
final class ReplicaBenchmark {

  private static final Map<String, String> DEFAULTS = Map.of("turns", "5", "sizes", "100,1024");
  private static final int WARM_ROUNDS = 2;
  private static final long FAILOVER_BACKLOG_BYTES = 512L << 20;

  private final SpeedRun run;
  private final SpeedOptions options;
  private final List<Workload> workloads;
  private final ThroughputReport report;

  ReplicaBenchmark(SpeedRun run) {
    this.run = run;
    this.options = run.options().withDefaults(DEFAULTS);
    this.workloads = options.sizes().stream().distinct().map(Workload::pipelined).toList();
    this.report = new ThroughputReport(run.setup().out());
  }

  void compare() throws Exception {
    run.sides().stopAllExcept(List.of());
    for (int turn = 0; turn < options.number("turns"); turn++) {
      turn(List.of(run.sides().defaultCluster()));
      List<ComparedServer> kafka =
          Stream.of(run.sides().kafkaCluster(true), run.sides().kafkaCluster(false))
              .flatMap(Optional::stream)
              .toList();
      if (!kafka.isEmpty()) {
        turn(kafka);
      }
    }
    report.printSummary();
  }

  /**
   * Measures one cluster, and stops it.
   *
   * @param sides the cluster's configurations; all but the first are measured only when warm
   */
  private void turn(List<ComparedServer> sides) throws Exception {
    ComparedServer first = sides.getFirst();
    Duration start = options.seconds("first-seconds");
    List<ThroughputResult> results = run.runner().withoutPauses(first, workloads, start);
    for (int i = 0; i < workloads.size(); i++) {
      add("first " + start.toSeconds() + " s", first, workloads.get(i), results.get(i));
    }
    run.runner().finishWarmUp(first, workloads, start);
    for (ComparedServer side : sides) {
      for (Workload workload : workloads) {
        add("warm", side, workload, warmRounds(side, workload));
      }
    }
    readAfterFailover(first, workloads.getLast().bodyBytes());
    run.sides().stop(first);
  }

  private ThroughputResult warmRounds(ComparedServer side, Workload workload) throws Exception {
    ThroughputResult sum = run.runner().turn(side, workload);
    for (int round = 1; round < WARM_ROUNDS; round++) {
      sum = sum.plus(run.runner().turn(side, workload));
    }
    return sum;
  }

  private void readAfterFailover(ComparedServer side, int bodyBytes) throws Exception {
    TopicSpec topic = run.runner().createTopic(side, bodyBytes, TopicSpec.Goal.THROUGHPUT);
    long messages = run.runner().fill(side, topic, FAILOVER_BACKLOG_BYTES);
    side.broker().stopLeader(topic);
    Measurement read = run.runner().readBack(side, topic, messages);
    report.add("reading " + bodyBytes + " B, after a failover", side.name(), read);
  }

  private void add(String phase, ComparedServer side, Workload workload, ThroughputResult result) {
    report.add(workload.title() + ", " + phase, side.name(), result.sent());
    report.add("reading " + workload.bodyBytes() + " B, " + phase, side.name(), result.read());
  }
}
