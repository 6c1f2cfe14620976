package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** The processes of the {@link EffectLedger}'s group, each with a supervisor that restarts it. */
final class KeyedConsumers {
  private static final int MAX_RESTART_DELAY_MS = 4_000;

  private final SimulatedCluster cluster;
  private final KeyOrderRun.Configuration configuration;
  private final EffectLedger ledger;
  private final KeyedSubscription.Settings settings;
  private final Map<Integer, SimulatedProcess> processes = new TreeMap<>();
  private int rotation;
  private boolean lossy;

  KeyedConsumers(
      SimulatedCluster cluster, KeyOrderRun.Configuration configuration, EffectLedger ledger) {
    this.cluster = cluster;
    this.configuration = configuration;
    this.ledger = ledger;
    this.settings =
        new KeyedSubscription.Settings(
            EffectLedger.GROUP,
            MessageLedger.TOPIC,
            configuration.receiving(),
            configuration.maxPerKey(),
            new ProgressReport.FailureRules(EffectLedger.MAX_ATTEMPTS, configuration.keyWaits()));
  }

  void start() {
    IntStream.range(0, configuration.consumers())
        .forEach(it -> cluster.clients().start("supervisor", () -> supervise(it)));
  }

  void setLossy(boolean lossy) {
    this.lossy = lossy;
  }

  /** Assigns each queue to the next consumer. Each consumer notices the change on its own. */
  void handOver() {
    rotation++;
  }

  SimulatedProcess process(int choice) {
    return processes.get(choice % processes.size());
  }

  private void supervise(int machine) {
    SimulatedProcess clients = cluster.clients();
    for (int run = 1; ; run++) {
      SimulatedProcess process = cluster.newProcess("c" + machine + "." + run);
      processes.put(machine, process);
      CallGate gate = new CallGate(process);
      int shards = 0;
      while (process.isAlive()) {
        for (; shards < cluster.shards(); shards++) {
          var connection =
              new ConsumerConnection(
                  cluster, process, shards, () -> lossy && configuration.lossy());
          new KeyedSubscription(settings, connection, new Listener(process, shards), gate).start();
        }
        clients.sleepMs(clients.random().nextInt(1, MAX_RESTART_DELAY_MS));
      }
    }
  }

  private final class Listener implements KeyedListener {
    private final SimulatedProcess process;
    private final int shard;

    Listener(SimulatedProcess process, int shard) {
      this.process = process;
      this.shard = shard;
    }

    @Override
    public ProgressReport.Outcome call(Message message, long fetchedAtMs) {
      return ledger.call(process, message);
    }

    @Override
    public boolean isActive() {
      return true;
    }

    @Override
    public boolean isAssigned(QueueId queue) {
      List<SimulatedProcess> members =
          processes.values().stream().filter(SimulatedProcess::isAlive).toList();
      return members.indexOf(process) == (shard + queue.queue() + rotation) % members.size();
    }

    @Override
    public void onDelivered(Message message, String reader, long fetchedAtMs) {
      ledger.onDelivered(shard, message, reader, fetchedAtMs);
    }

    @Override
    public void onLeased(Message message, String reader, long sinceMs, BooleanSupplier running) {
      ledger.onLeased(
          shard, message, reader, sinceMs, () -> process.isAlive() && running.getAsBoolean());
    }

    @Override
    public void onAlone(Message message) {
      ledger.onAlone(message);
    }
  }
}
