package io.escrowmq.server.outbox;

import io.escrowmq.server.LocalBrokerAccess;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Runs a relay for each configured outbox table. Every server does so, and a table's lease elects
 * one relay among the servers and the application's own instances. Thread-safe.
 */
@Component
public final class RelaySupervisor implements SmartLifecycle {
  private final NodeLifecycle lifecycle;
  private final LocalBrokerAccess localAccess;
  private final EscrowSettings settings;
  private final TimeSource time;
  private volatile Map<String, RelayRunner> runners = Map.of();

  RelaySupervisor(
      NodeLifecycle lifecycle,
      LocalBrokerAccess localAccess,
      EscrowSettings settings,
      TimeSource time) {
    this.lifecycle = lifecycle;
    this.localAccess = localAccess;
    this.settings = settings;
    this.time = time;
  }

  /** Returns the name of each outbox, with its current failure on this server. Never blocks. */
  public Map<String, Optional<TableStall>> stalls() {
    Map<String, Optional<TableStall>> stalls = new TreeMap<>();
    runners.forEach((name, runner) -> stalls.put(name, runner.stall()));
    return stalls;
  }

  /** Returns the outdated SQL routines, by the name of their outbox. Never blocks. */
  public Map<String, RoutineUpgrade> outdatedRoutines() {
    Map<String, RoutineUpgrade> outdated = new TreeMap<>();
    runners.forEach(
        (name, runner) -> runner.outdatedRoutines().ifPresent(it -> outdated.put(name, it)));
    return outdated;
  }

  @Override
  public void start() {
    String host = settings.effectiveAdvertisedAddress();
    Map<String, RelayRunner> created = new HashMap<>();
    settings
        .outbox()
        .forEach((name, options) ->
            created.put(name, new RelayRunner(name, options, host, lifecycle, localAccess, time)));
    created.values().forEach(RelayRunner::start);
    runners = created;
  }

  /** Frees the leases. Runs before the node stops, because this bean depends on the node's. */
  @Override
  public void stop() {
    try (ExecutorService closing = Executors.newVirtualThreadPerTaskExecutor()) {
      runners.values().forEach(runner -> closing.execute(runner::close));
    }
    runners = Map.of();
  }

  @Override
  public boolean isRunning() {
    return !runners.isEmpty();
  }
}
