package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Stores;
import io.escrowmq.benchmarks.harness.Target;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Provides the servers that a benchmark measures through the official client: either a server that is already running, or a fresh EscrowMQ server and, if its jars are given, Apache RocketMQ.
 * @param flags the JVM flags of both servers
 * @param further additional EscrowMQ settings
 */
record Contenders(
    Setup setup, RocketMqProcess.Kind kind, List<String> flags, List<String> further) {

  /**
   * Uses the default JVM flags and settings.
   */
  Contenders(Setup setup) {
    this(setup, RocketMqProcess.Kind.BROKER, ServerFlags.broker(), List.of());
  }

  /** A measurement of one server. */
  @FunctionalInterface
  interface Measuring {
    void on(Target target) throws Exception;
  }

  /**
   * Measures the server that is already running, or else EscrowMQ followed by RocketMQ.
   */
  void measure(Measuring measuring) throws Exception {
    measureOurs(measuring);
    if (hasRocketMq() && !setup.options().containsKey("address")) {
      withRocketMq(measuring);
    }
  }

  /**
   * Like {@link #measure}, but without RocketMQ.
   */
  void measureOurs(Measuring measuring) throws Exception {
    String address = setup.options().get("address");
    if (address != null) {
      measuring.on(new Target("the server at " + address, address, "", Optional.empty(), null));
      return;
    }
    withOurs(measuring);
  }

  /**
   * A measurement of servers that run at the same time. EscrowMQ is the first target.
   */
  @FunctionalInterface
  interface Comparing {
    void on(List<Target> targets) throws Exception;
  }

  /**
   * Starts EscrowMQ and, if its jars are given, RocketMQ, so that both can be measured in alternating rounds.
   */
  void compare(Comparing comparing) throws Exception {
    if (hasRocketMq()) {
      withOurs(ours -> withRocketMq(theirs -> comparing.on(List.of(ours, theirs))));
    } else {
      withOurs(ours -> comparing.on(List.of(ours)));
    }
  }

  private boolean hasRocketMq() {
    return setup.options().containsKey("rocketmq");
  }

  private void withOurs(Measuring measuring) throws Exception {
    String durability = setup.option("durability", "durable");
    boolean secured = setup.option("secured", "no").equals("yes");
    List<String> settings = new ArrayList<>(further);
    settings.add("--escrowmq.storage.durability=" + durability);
    settings.add("--escrowmq.storage.type=" + setup.option("storage", "commitlog"));
    settings.addAll(secured ? ApplicationUser.SETTINGS : List.of());
    Path home = setup.folder("client");
    try (Removed _ = new Removed(home);
        ServerProcess server = Setup.server(home, flags, settings)) {
      measuring.on(
          new Target(
              "EscrowMQ, " + durability + (secured ? ", secured" : ""),
              server.nameServer(),
              server.grpc(),
              Optional.of(server.pid()),
              secured ? ApplicationUser.create(server.nameServer(), server.remoting()) : null));
    }
  }

  private void withRocketMq(Measuring measuring) throws Exception {
    Path jars = Path.of(setup.option("rocketmq", "")).toAbsolutePath();
    boolean synced = setup.option("durability", "durable").equals("durable");
    Path home = setup.folder("rocketmq");
    try (Removed _ = new Removed(home);
        RocketMqProcess server = new RocketMqProcess(jars, home, synced, kind, flags)) {
      String name = "RocketMQ, " + (synced ? "SYNC_FLUSH" : "ASYNC_FLUSH");
      measuring.on(
          new Target(name, server.nameServer(), server.grpc(), Optional.of(server.pid()), null));
    }
  }

  /**
   * Deletes the directory of a server after it has stopped. A server under load writes gigabytes per minute.
   */
  record Removed(Path home) implements AutoCloseable {

    @Override
    public void close() throws IOException {
      Path _ = Stores.fresh(home);
    }
  }
}
