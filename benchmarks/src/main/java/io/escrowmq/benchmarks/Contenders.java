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
 * The servers that a benchmark measures through the official client: one that runs already, or a
 * fresh one of ours and, if its jars are there, Apache RocketMQ.
 *
 * @param flags of both JVMs
 * @param further settings of ours
 */
record Contenders(
    Setup setup, RocketMqProcess.Kind kind, List<String> flags, List<String> further) {

  /** Servers as usual. */
  Contenders(Setup setup) {
    this(setup, RocketMqProcess.Kind.BROKER, ServerFlags.broker(), List.of());
  }

  /** A measurement of one server. */
  @FunctionalInterface
  interface Measuring {
    void on(Target target) throws Exception;
  }

  /** Measures one after the other: the server that runs already, or ours and then RocketMQ. */
  void measure(Measuring measuring) throws Exception {
    measureOurs(measuring);
    if (hasRocketMq() && !setup.options().containsKey("address")) {
      withRocketMq(measuring);
    }
  }

  /** The same without RocketMQ. */
  void measureOurs(Measuring measuring) throws Exception {
    String address = setup.options().get("address");
    if (address != null) {
      measuring.on(new Target("the server at " + address, address, "", Optional.empty(), null));
      return;
    }
    withOurs(measuring);
  }

  /** A measurement of servers that run at the same time, ours first. */
  @FunctionalInterface
  interface Comparing {
    void on(List<Target> targets) throws Exception;
  }

  /** Starts ours, and RocketMQ if its jars are there, so that both are measured in turns. */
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

  /** Removes what a server has written, gigabytes a minute, once it has ended. */
  record Removed(Path home) implements AutoCloseable {

    @Override
    public void close() throws IOException {
      Path _ = Stores.fresh(home);
    }
  }
}
