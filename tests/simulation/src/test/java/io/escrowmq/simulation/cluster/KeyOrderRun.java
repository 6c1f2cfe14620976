package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.cluster.KeyOrderStep.Kind;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Tables;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Applies steps to a cluster with one group that keeps the order of keys, and checks the group. */
public final class KeyOrderRun {
  private static final int KEYS = 6;
  private static final String POP_CURSOR_TABLE = "pop-cursors";

  private final Receiving receiving;
  private final SimulatedCluster cluster;
  private final MessageLedger messages;
  private final EffectLedger ledger;
  private final KeyedProducers producers;
  private final KeyedConsumers consumers;
  private final ClusterOperator operator;
  private final KeyOperator keyOperator;

  /**
   * The cluster and the group at their start.
   *
   * @param maxPerKey the most leased messages of a key in one response
   * @param keyWaits whether a dead letter blocks its key
   * @param lossy whether the consumers often lose responses and give up requests
   */
  public record Configuration(
      ClusterRun.Configuration cluster,
      int consumers,
      Receiving receiving,
      int maxPerKey,
      boolean keyWaits,
      boolean lossy) {}

  public KeyOrderRun(long seed, Configuration configuration, History history) {
    receiving = configuration.receiving();
    messages = new MessageLedger(history);
    cluster = new SimulatedCluster(seed, configuration.cluster(), history, this::onStored);
    ledger = new EffectLedger(configuration, history, cluster.clients());
    producers = new KeyedProducers(cluster, messages);
    consumers = new KeyedConsumers(cluster, configuration, ledger);
    operator = new ClusterOperator(cluster, producers);
    keyOperator = new KeyOperator(cluster, ledger);
  }

  private void onStored(int shard, Message message) {
    messages.onStored(shard, message);
    ledger.onStored(shard, message);
  }

  public void run(List<KeyOrderStep> steps, IntConsumer onProgress) {
    SimulatedProcess clients = cluster.clients();
    clients
        .scheduler()
        .run(
            clients,
            () -> {
              cluster.start();
              operator.setUp(List.of(EffectLedger.GROUP), List.of(), EffectLedger.MAX_ATTEMPTS - 1);
              consumers.start();
              warmUp();
              consumers.setLossy(true);
              for (int index = 0; index < steps.size(); index++) {
                KeyOrderStep step = steps.get(index);
                cluster.record("step", step);
                if (apply(step)) {
                  cluster.record(step.kind().name(), "took effect");
                }
                clients.sleepMs(step.thenWaitMs());
                onProgress.accept(index + 1);
              }
              consumers.setLossy(false);
              recover();
            });
  }

  /** Only calls that succeed promptly have run, unless a handover has met one of them. */
  private void warmUp() {
    sendToEachKey();
    cluster.awaitNone(Invariant.LAG, "the group's offsets stay behind: %s", keyOperator::lags);
    if (receiving == Receiving.PULL && !cluster.history().counts().containsKey("reporting")) {
      for (int shard = 0; shard < cluster.shards(); shard++) {
        Tables tables = cluster.database().contents(shard).tables();
        // The first lease of a queue leaves the row of its cursor behind.
        Invariant.PROMPT_SUCCESS.require(
            tables.scan(POP_CURSOR_TABLE, Bytes.EMPTY, Optional.empty(), 1).isEmpty(),
            "shard %s has stored a lease",
            shard);
      }
      cluster.record("no-lease", "after prompt calls");
    }
  }

  /** Returns false if the step has no effect, or records its effect itself. */
  private boolean apply(KeyOrderStep step) {
    SimulatedServer server = cluster.server(step.subject());
    boolean effective = !EnumSet.range(Kind.RESEND, Kind.RESET).contains(step.kind());
    switch (step.kind()) {
      case SEND,
          SEND_FLAKY,
          SEND_POSTPONED,
          SEND_SLOW,
          SEND_HANGING,
          SEND_POISON,
          SEND_REJECTED,
          SEND_CRASHING -> {
        send(step.subject(), step.kind());
        // Every other follower has the same key.
        IntStream.range(0, step.amount())
            .forEach(it -> send(step.subject() + it % 2 * it, Kind.SEND));
      }
      case HAND_OVER -> consumers.handOver();
      case KILL_CONSUMER -> consumers.process(step.subject()).kill();
      case PAUSE_CONSUMER -> consumers.process(step.subject()).pause(2 * step.durationMs());
      case RESEND ->
          keyOperator.withAny(
              step, ledger::unresolved, it -> keyOperator.resend(it, step.amount() > 2));
      case PURGE -> keyOperator.withAny(step, ledger::unresolved, keyOperator::purge);
      case MOVE -> keyOperator.withAny(step, ledger::unresolved, keyOperator::move);
      case HANDLE -> keyOperator.withAny(step, ledger::unresolved, keyOperator::handle);
      case SKIP -> keyOperator.withAny(step, ledger::failing, keyOperator::skip);
      case RETRY_NOW -> keyOperator.withAny(step, ledger::failing, keyOperator::retryNow);
      case RESET -> keyOperator.reset(step);
      case RESIZE -> operator.resize(step.subject(), (step.amount() + 1) / 2);
      case GROW -> effective = operator.grow();
      case KILL_SERVER -> server.process().kill();
      case RESTART_SERVER -> effective = server.stop();
      case PAUSE_SERVER -> server.process().pause(step.durationMs());
      case FAIL_WRITES -> server.connection().failWrites(step.durationMs());
    }
    return effective;
  }

  private void send(int choice, Kind kind) {
    String key = "k" + choice % KEYS;
    cluster.submit(
        key,
        () -> {
          ledger.expect(key, kind);
          producers.sendRepeatably(key);
        });
  }

  private void sendToEachKey() {
    IntStream.range(0, KEYS).forEach(it -> send(it, Kind.SEND));
    cluster.awaitNone(
        Invariant.AVAILABILITY, "clients have not finished: %s", cluster::unfinishedWork);
    cluster.awaitNone(
        Invariant.KEY_ISOLATION,
        "messages wait without a dead letter of their key: %s",
        ledger::delayed);
  }

  private void resendAll() {
    ledger.unresolved().forEach(it -> keyOperator.resend(it, true));
  }

  /** First lets every faulty message die, and then repairs and resends the dead letters. */
  private void recover() {
    cluster.record("recovery", "begins");
    sendToEachKey();
    cluster.record("recovery", "repairs all messages");
    ledger.repairAll();
    cluster.awaitNone(
        Invariant.DELIVERY,
        "messages have no effect, or were not replayed: %s",
        () -> {
          resendAll();
          return ledger.unfinished();
        });
    cluster.awaitNone(
        Invariant.LAG,
        "the group's offsets stay behind: %s",
        () -> {
          resendAll();
          return keyOperator.lags();
        });
    cluster.awaitNone(
        Invariant.KEY_ISOLATION,
        "keys wait without a reason: %s",
        () -> {
          resendAll();
          return keyOperator.waitingKeys();
        });
    sendToEachKey();
  }
}
