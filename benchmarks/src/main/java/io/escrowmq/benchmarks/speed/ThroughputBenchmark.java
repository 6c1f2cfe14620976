package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.engines.DiskBaseline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.util.unit.DataSize;

/**
 * Runs {@code ./mq bench speed --what send,single,batches,cluster}, which compares the maximum send
 * rates of servers.
 */
record ThroughputBenchmark(SpeedRun run) {

  private static final String GROUP_BYTES_SETTING = "storage.commitlog.group-bytes=";
  private static final String DEFAULT_GROUP_BYTES = "8MB";
  private static final int SMALL_BODY_BYTES = 100;

  void sendAndRead() throws Exception {
    List<ComparedServer> sides = new ArrayList<>(List.of(run.sides().escrowMq()));
    run.sides().kafka(true).ifPresent(sides::add);
    run.sides().kafka(false).ifPresent(sides::add);
    run.sides().baseline().ifPresent(sides::add);
    List<Workload> workloads = run.options().sizes().stream().map(Workload::pipelined).toList();
    run.runner().warmUp(sides, workloads);
    LinePlot sending = ratePlot("Sending: one thread that does not wait");
    LinePlot reading = ratePlot("Reading a backlog: one consumer");
    List<Double> megabytesPerSecond = new ArrayList<>();
    for (Workload workload : workloads) {
      int bodyBytes = workload.bodyBytes();
      List<ThroughputResult> results = run.compareRates(sides, workload);
      List<Measurement> reads = results.stream().map(ThroughputResult::read).toList();
      run.print(ResultTable.ofReading("reading " + bodyBytes + " B", bodyBytes, sides, reads));
      for (int i = 0; i < sides.size(); i++) {
        sending.add(sides.get(i).name(), bodyBytes, results.get(i).sent().perSecond());
        reading.add(sides.get(i).name(), bodyBytes, reads.get(i).perSecond());
      }
      megabytesPerSecond.add(results.getFirst().sent().perSecond() * bodyBytes / 1e6);
    }
    compareWithDisk(workloads, megabytesPerSecond);
    run.save(sending, "send-rate-by-size.png");
    run.save(reading, "read-rate-by-size.png");
  }

  private static LinePlot ratePlot(String title) {
    return new LinePlot(title, "body size in bytes", "messages per second", true);
  }

  private void compareWithDisk(List<Workload> workloads, List<Double> megabytesPerSecond)
      throws IOException {
    int groupBytes = groupBytes();
    double disk =
        new DiskBaseline(run.setup().directory())
            .measure(groupBytes, true, run.options().seconds("seconds"))
            .megabytesPerSecond();
    run.print(
        "%nbare disk, overwriting and syncing %,d KiB at a time: %.0f MB/s%n",
        groupBytes >> 10, disk);
    for (int i = 0; i < workloads.size(); i++) {
      run.print(
          "  ratio of EscrowMQ's bodies of %d B: %.2f%n",
          workloads.get(i).bodyBytes(), megabytesPerSecond.get(i) / disk);
    }
  }

  /**
   * Returns the server's {@code group-bytes} setting: the maximum number of bytes that one sync
   * covers.
   */
  private int groupBytes() {
    String size =
        run.options().words("set").stream()
            .filter(setting -> setting.contains(GROUP_BYTES_SETTING))
            .map(setting -> setting.substring(setting.indexOf('=') + 1))
            .reduce(DEFAULT_GROUP_BYTES, (_, later) -> later);
    return Math.toIntExact(DataSize.parse(size).toBytes());
  }

  void singleSends() throws Exception {
    var _ = run.compareRates(remotingSides(), rawSingles());
  }

  void officialBatches() throws Exception {
    var _ = run.compareRates(remotingSides(), Workload.rawBatches());
  }

  private Workload rawSingles() {
    return Workload.rawSingles(run.options().bodyBytes(), run.options().number("in-flight"));
  }

  private List<ComparedServer> remotingSides() throws Exception {
    List<ComparedServer> sides = new ArrayList<>(List.of(run.sides().escrowMq()));
    run.sides().rocketMq().ifPresent(sides::add);
    run.sides().baseline().ifPresent(sides::add);
    return sides;
  }

  void cluster() throws Exception {
    ComparedServer one = run.sides().escrowMq();
    List<ComparedServer> sides = List.of(run.sides().cluster(), one);
    List<Workload> pipelined =
        List.of(
            Workload.pipelined(SMALL_BODY_BYTES), Workload.pipelined(run.options().bodyBytes()));
    run.runner().warmUp(sides, pipelined);
    for (Workload workload : List.of(pipelined.getFirst(), pipelined.getLast(), rawSingles())) {
      List<ThroughputResult> results = run.compareRates(sides, workload);
      Measurement three = results.getFirst().sent();
      Measurement alone = results.getLast().sent();
      double leaderNanos = three.perMessage(three.usage().leaderNanos());
      run.print(
          "  the leader: %,.0f ns, %.2f times the CPU time of one server%n",
          leaderNanos, leaderNanos / alone.perMessage(alone.usage().serverNanos()));
    }
    run.sides().stop(sides.getFirst());
  }
}
