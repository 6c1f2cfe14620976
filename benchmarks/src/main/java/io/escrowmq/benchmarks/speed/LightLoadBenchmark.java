package io.escrowmq.benchmarks.speed;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.format;

import io.escrowmq.benchmarks.harness.ProcessMemory;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@code ./mq bench speed --what idle,light}, which measures a server with the default
 * settings: its memory while idle, and its CPU use and latency at a low message rate.
 */
record LightLoadBenchmark(SpeedRun run) {

  private static final int BODY_BYTES = 100;

  /** The rate of MQTT's warm-up as a multiple of the measured rate. */
  private static final int WARM_UP_RATE_FACTOR = 5;

  private List<ComparedServer> sides() throws Exception {
    List<ComparedServer> sides = new ArrayList<>(List.of(run.sides().defaultServer()));
    run.sides().kafka(true).ifPresent(sides::add);
    return sides;
  }

  void idleMemory() throws Exception {
    List<ComparedServer> sides = sides();
    Duration wait = run.options().seconds("idle-seconds");
    TimeUnit.SECONDS.sleep(wait.toSeconds());
    ResultTable table =
        new ResultTable(
            format("idle for %d s: resident MB", wait.toSeconds()), "total", "anonymous", "files");
    for (ComparedServer side : sides) {
      long pid = side.broker().processes().getFirst().pid();
      table.add(
          side.name(),
          ProcessMemory.statusBytes(pid, "VmRSS") / 1e6,
          ProcessMemory.statusBytes(pid, "RssAnon") / 1e6,
          ProcessMemory.statusBytes(pid, "RssFile") / 1e6);
    }
    run.print(table);
    if (!run.options().parts().contains("light")) {
      run.sides().stop(sides.getFirst());
    }
  }

  void lightLoads() throws Exception {
    List<ComparedServer> sides = sides();
    int rate = run.options().number("light-rate");
    mqtt(sides.getFirst(), rate);
    var _ = run.compareRates(sides, Workload.loneSender(BODY_BYTES));
    var _ = run.compareLatencies(sides, BODY_BYTES, rate, 1);
    run.sides().stop(sides.getFirst());
  }

  private void mqtt(ComparedServer side, int rate) throws Exception {
    ResultTable table =
        new ResultTable(
            format("MQTT, QoS 1, %d publishers to 1, %d B", MqttFanIn.PUBLISHERS, BODY_BYTES),
            "messages/s",
            "% of core",
            "server ns",
            "of it JIT");
    InetSocketAddress address = ((RemotingBroker) side.broker()).mqttAddress();
    UsageMeter meter = new UsageMeter(side.broker());
    addRow(table, side.name(), fanIn(address, meter, rate, run.options().seconds("warm-seconds")));
    Optional<Path> program = run.options().path("mosquitto");
    if (program.isPresent()) {
      try (MosquittoProcess peer = new MosquittoProcess(program.get(), run.setup().directory())) {
        meter = new UsageMeter(List.of(peer.handle()), run.setup().directory());
        addRow(table, "Mosquitto, in memory", fanIn(peer.address(), meter, rate, Duration.ZERO));
      }
    }
    run.print(table);
  }

  private Measurement fanIn(InetSocketAddress address, UsageMeter meter, int rate, Duration warmUp)
      throws Exception {
    try (MqttFanIn load = new MqttFanIn(address, BODY_BYTES)) {
      long _ = load.run(WARM_UP_RATE_FACTOR * (double) rate, warmUp);
      long _ = load.run(rate, warmUp.dividedBy(2));
      ResourceUsage before = meter.now();
      long startNanos = System.nanoTime();
      long messages = load.run(rate, run.options().seconds("latency-seconds"));
      return new Measurement(messages, System.nanoTime() - startNanos, meter.now().since(before));
    }
  }

  private static void addRow(ResultTable table, String name, Measurement result) {
    table.add(
        name,
        result.perSecond(),
        result.serverCorePercent(),
        result.perMessage(result.usage().serverNanos()),
        result.perMessage(result.usage().compilerNanos()));
  }
}
