package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.speed.MeasurementRunner.Backlog;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Runs {@code ./mq bench speed --what backlog,topics}, which measures sends to a server that has a
 * large unread backlog or many topics.
 */
final class BacklogBenchmark {

  /** The number of steps in which a topic is filled. The latency is measured after each step. */
  private static final int FILL_STEPS = 2;

  private final SpeedRun run;
  private final MeasurementRunner runner;
  private final int bodyBytes;
  private final LinePlot plot;
  private final List<LatencyResult> coldLatencies = new ArrayList<>();
  private final List<Measurement> coldReads = new ArrayList<>();

  BacklogBenchmark(SpeedRun run) {
    this.run = run;
    this.runner = run.runner();
    this.bodyBytes = run.options().bodyBytes();
    this.plot =
        new LinePlot(
            "Latency of synced sends of " + bodyBytes + " bytes, by backlog",
            "unread backlog in GB",
            "milliseconds from the due moment",
            false);
  }

  /**
   * Throws if the disk has too little space for the backlog and for the messages of the
   * measurements. Called before anything is measured.
   */
  static void requireDiskSpace(Path directory, SpeedOptions options) throws IOException {
    long backlogBytes = Math.max(options.bytes("backlog-mb"), options.bytes("cold-mb"));
    long neededBytes = backlogBytes + backlogBytes / 10 + 7 * options.bytes("retention-mb");
    long freeBytes = Files.getFileStore(directory).getUsableSpace();
    if (freeBytes < neededBytes) {
      throw new IOException(
          format(
              "the part backlog needs about %,d MB in %s, but %,d MB are free; lower --backlog-mb and"
                  + " --cold-mb, or choose another --dir",
              neededBytes >> 20, directory, freeBytes >> 20));
    }
  }

  void manyTopics() throws Exception {
    double rate = run.topRate() / 4;
    int topics = run.options().number("topics");
    ComparedServer crowded =
        run.sides().recycling(format("with %,d topics", topics), BenchmarkSetup.serverJar());
    ((RemotingBroker) crowded.broker()).createUsedTopics(topics);
    var _ = compare(List.of(crowded, run.sides().escrowMq()), rate);
    run.sides().stop(crowded);
  }

  private List<LatencyResult> compare(List<ComparedServer> sides, double rate) throws Exception {
    var _ = run.compareRates(sides, Workload.pipelined(bodyBytes));
    return run.compareLatencies(sides, bodyBytes, rate, run.options().number("turns"));
  }

  /**
   * Runs the benchmark part {@code backlog}. Kafka and EscrowMQ get their backlogs one after the
   * other, which halves the disk space needed.
   */
  void backlog() throws Exception {
    double rate = run.topRate() / 4;
    long coldBytes = run.options().bytes("cold-mb");
    Optional<ComparedServer> kafka = run.sides().kafka(true);
    run.sides().stopAllExcept(kafka.stream().toList());
    ComparedServer full = run.sides().unlimited("EscrowMQ");
    plot.reserveColour(full.name());
    List<ComparedServer> sides = new ArrayList<>(List.of(full));
    if (kafka.isPresent()) {
      sides.add(kafka.get());
      runner.warmUp(List.of(kafka.get()), List.of(Workload.pipelined(bodyBytes)));
      printHeader(kafka.get(), rate);
      measureLatency(kafka.get(), 0, rate);
      readCold(kafka.get(), grow(kafka.get(), 0, coldBytes, rate), rate);
      run.sides().stop(kafka.get());
    }
    // Skip this server's warm-up at the maximum rate, because filling the backlog has the same
    // effect.
    runner.markWarm(full, Workload.Kind.PIPELINED);
    printHeader(full, rate);
    Backlog cold = grow(full, 0, coldBytes, rate);
    long restBytes = run.options().bytes("backlog-mb") - cold.bytes();
    Optional<Backlog> rest =
        restBytes > 0 ? Optional.of(grow(full, cold.bytes(), restBytes, rate)) : Optional.empty();
    ComparedServer empty = run.sides().unlimited("no backlog");
    plot.add(full.name(), 0, compare(List.of(full, empty), rate).getLast());
    run.sides().stop(empty);
    readCold(full, cold, rate);
    String title = format("latency in ms at %,.0f/s, cold read", rate);
    run.print(ResultTable.ofLatencies(title, sides, coldLatencies.reversed()));
    title = format("the cold read of %,d MB", cold.bytes() >> 20);
    run.print(ResultTable.ofReading(title, bodyBytes, sides, coldReads.reversed()));
    run.save(plot, "latency-by-backlog.png");
    if (rest.isPresent()) {
      var _ = runner.readBack(full, rest.get().topic(), rest.get().messages());
    }
  }

  private void printHeader(ComparedServer side, double rate) {
    ResultTable table = ResultTable.latencies(format("%s: ms at %,.0f/s", side.name(), rate));
    run.print("%n%s", table.header());
  }

  /** Fills a new topic in steps, and measures the latency after each step. */
  private Backlog grow(ComparedServer side, long existingBytes, long bytes, double rate)
      throws Exception {
    TopicSpec topic = runner.createTopic(side, bodyBytes, TopicSpec.Goal.THROUGHPUT);
    long messages = 0;
    for (int step = 0; step < FILL_STEPS; step++) {
      messages += runner.fill(side, topic, Math.ceilDiv(bytes, FILL_STEPS));
      measureLatency(side, existingBytes + messages * bodyBytes, rate);
    }
    return new Backlog(topic, messages);
  }

  private void measureLatency(ComparedServer side, long backlogBytes, double rate)
      throws Exception {
    runner.warmUpPaced(List.of(side), bodyBytes, rate);
    LatencyResult result = runner.alternatePaced(List.of(side), bodyBytes, rate, 1).getFirst();
    plot.add(side.name(), backlogBytes / 1e9, result);
    ResultTable table = ResultTable.latencies("");
    table.add(format("backlog of %,d MB", backlogBytes >> 20), result);
    run.print("%s", table.rows());
  }

  /** Sends at a fixed rate for as long as a consumer reads the backlog from the disk. */
  private void readCold(ComparedServer side, Backlog backlog, double rate) throws Exception {
    MeasurementRunner.ColdTurn turn = runner.coldTurn(side, backlog, rate);
    coldLatencies.add(turn.sends());
    coldReads.add(turn.read());
  }
}
