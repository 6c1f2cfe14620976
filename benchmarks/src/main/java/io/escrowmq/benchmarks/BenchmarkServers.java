package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.RocketMqProcess;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Provides the servers that a benchmark measures through the official client: either a server that
 * is already running, or a fresh EscrowMQ server and, if its jars are given, Apache RocketMQ.
 *
 * @param flags the JVM flags of both servers
 * @param extraSettings additional EscrowMQ settings
 */
record BenchmarkServers(
    BenchmarkSetup setup,
    RocketMqProcess.Kind kind,
    List<String> flags,
    List<String> extraSettings) {

  /** Uses the default JVM flags and settings. */
  BenchmarkServers(BenchmarkSetup setup) {
    this(setup, RocketMqProcess.Kind.BROKER, ServerFlags.broker(), List.of());
  }

  /**
   * Measures the running server at {@code --address}. Without that option, starts and measures
   * EscrowMQ, and then RocketMQ if {@code --rocketmq} is given.
   */
  void measure(ThrowingConsumer<BenchmarkTarget> measurement) throws Exception {
    measureWithoutRocketMq(measurement);
    if (hasRocketMq() && !setup.options().containsKey("address")) {
      withRocketMq(measurement);
    }
  }

  /** Like {@link #measure}, but without RocketMQ. */
  void measureWithoutRocketMq(ThrowingConsumer<BenchmarkTarget> measurement) throws Exception {
    String address = setup.options().get("address");
    if (address != null) {
      measurement.accept(
          new BenchmarkTarget("the server at " + address, address, "", Optional.empty(), null));
      return;
    }
    withEscrowMq(measurement);
  }

  /**
   * Starts EscrowMQ and, if its jars are given, RocketMQ, so that both can be measured in
   * alternating rounds. The comparison receives EscrowMQ as the first target.
   */
  void compare(ThrowingConsumer<List<BenchmarkTarget>> comparison) throws Exception {
    if (hasRocketMq()) {
      withEscrowMq(ours -> withRocketMq(theirs -> comparison.accept(List.of(ours, theirs))));
    } else {
      withEscrowMq(ours -> comparison.accept(List.of(ours)));
    }
  }

  boolean hasRocketMq() {
    return setup.options().containsKey("rocketmq");
  }

  private void withEscrowMq(ThrowingConsumer<BenchmarkTarget> measurement) throws Exception {
    withEscrowMq(
        "EscrowMQ",
        List.of("--escrowmq.storage.type=" + setup.option("storage", "commitlog")),
        measurement);
  }

  void withEscrowMq(
      String name, List<String> storeSettings, ThrowingConsumer<BenchmarkTarget> measurement)
      throws Exception {
    String durability = setup.option("durability", "durable");
    boolean secured = setup.option("secured", "no").equals("yes");
    List<String> settings = new ArrayList<>(extraSettings);
    settings.add("--escrowmq.storage.durability=" + durability);
    settings.addAll(storeSettings);
    settings.addAll(secured ? ApplicationUser.SETTINGS : List.of());
    Path home = setup.folder("client");
    try (DeleteOnClose _ = new DeleteOnClose(home);
        ServerProcess server = BenchmarkSetup.server(home, flags, settings)) {
      measurement.accept(
          new BenchmarkTarget(
              name + ", " + durability + (secured ? ", secured" : ""),
              server.nameServer(),
              server.grpc(),
              Optional.of(server.pid()),
              secured ? ApplicationUser.create(server.nameServer(), server.remoting()) : null));
    }
  }

  void withRocketMq(ThrowingConsumer<BenchmarkTarget> measurement) throws Exception {
    Path jars = Path.of(setup.option("rocketmq", "")).toAbsolutePath();
    boolean synced = setup.option("durability", "durable").equals("durable");
    Path home = setup.folder("rocketmq");
    try (DeleteOnClose _ = new DeleteOnClose(home);
        RocketMqProcess server = new RocketMqProcess(jars, home, synced, kind, flags)) {
      String name = "RocketMQ, " + (synced ? "SYNC_FLUSH" : "ASYNC_FLUSH");
      measurement.accept(
          new BenchmarkTarget(
              name, server.nameServer(), server.grpc(), Optional.of(server.pid()), null));
      server.kill();
    }
  }

  /**
   * Deletes the directory of a server after it has stopped. A server under load writes gigabytes
   * per minute.
   */
  record DeleteOnClose(Path home) implements AutoCloseable {

    @Override
    public void close() throws IOException {
      Path _ = StorageLoad.deleteDirectory(home);
    }
  }
}
