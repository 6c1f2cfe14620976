package io.escrowmq.simulation.cluster;

import static io.escrowmq.simulation.cluster.EffectLedger.GROUP;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.operating.WaitingKeyPage;
import io.escrowmq.simulation.cluster.EffectLedger.Letter;
import io.escrowmq.simulation.cluster.EffectLedger.Place;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Resolves the dead letters of the {@link EffectLedger}'s group, and resets the group. */
final class KeyOperator {
  private static final String WORKER = "key-operator";
  private static final String PARKING_TOPIC = "parked";
  private static final int MAX_WAIT_MS = 20_000;

  private final SimulatedCluster cluster;
  private final EffectLedger ledger;
  private final ClusterClient client;

  KeyOperator(SimulatedCluster cluster, EffectLedger ledger) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.client = new ClusterClient(cluster, WORKER);
  }

  /** Waits a while for a candidate, and applies the action to one. */
  <T> void withAny(KeyOrderStep step, Supplier<List<T>> candidates, Consumer<T> action) {
    cluster.submit(
        WORKER,
        () -> {
          if (cluster.clients().await(() -> !candidates.get().isEmpty(), MAX_WAIT_MS)) {
            List<T> found = candidates.get();
            action.accept(found.get(step.subject() % found.size()));
            cluster.record(step.kind().name(), "took effect");
          }
        });
  }

  void skip(EffectLedger.Item item) {
    Place at = item.place();
    item.discard();
    retry(
        at.shard(),
        broker -> {
          ledger.onOverride();
          return BrokerAdmin.of(broker).groups().skip(GROUP, at.queue(), at.offset(), false);
        });
  }

  void retryNow(EffectLedger.Item item) {
    Place at = item.place();
    if (retry(
        at.shard(),
        it -> BrokerAdmin.of(it).groups().retry(GROUP, at.queue(), at.offset(), false))) {
      cluster.record("retried-now", item);
    }
  }

  void resend(Letter letter, boolean repaired) {
    if (repaired) {
      letter.item().repair();
    }
    letter.item().onResend();
    change(letter, new DeadLetterChange.ResendToGroup(false));
  }

  void purge(Letter letter) {
    letter.item().discard();
    change(letter, new DeadLetterChange.Purge());
  }

  void move(Letter letter) {
    letter.item().discard();
    retry(
        letter.place().shard(),
        broker -> {
          broker.topics().createOrUpdate(TopicConfig.of(PARKING_TOPIC, 1));
          return true;
        });
    change(letter, new DeadLetterChange.Move(PARKING_TOPIC));
  }

  /** Lets a dead-letter handler consume its queue up to and including the letter. */
  void handle(Letter last) {
    Place place = last.place();
    List<Letter> handled =
        ledger.unresolved().stream()
            .filter(it -> it.place().shard() == place.shard())
            .filter(it -> it.place().offset() <= place.offset())
            .toList();
    handled.forEach(it -> it.item().discard());
    String handler = GROUP + "-dead-letters";
    cluster.record("handling", handled);
    retry(
        place.shard(),
        broker -> {
          BrokerAdmin.of(broker).groups().ensureExists(handler);
          broker.offsets().commit(handler, place.queue(), place.offset() + 1);
          return true;
        });
    handled.forEach(ledger::onResolved);
  }

  private void change(Letter letter, DeadLetterChange.Operation operation) {
    var order =
        new DeadLetterDesk.Order(
            GROUP,
            List.of(new DeadLetterDesk.Letter(0, letter.place().offset())),
            false,
            NodeSpec.ADMINISTRATOR,
            "simulated");
    // A handler that has consumed earlier letters counts as responsible for this one too.
    var change = new DeadLetterChange(order, operation, false, true, true);
    cluster.record("changing", letter + " by " + operation);
    cluster.record(
        "changed",
        retry(letter.place().shard(), it -> BrokerAdmin.of(it).deadLetters().change(change)));
    ledger.onResolved(letter);
  }

  /** Moves the group back from its offset in one queue, which skips only resent messages. */
  void reset(KeyOrderStep step) {
    int shard = step.subject() % cluster.shards();
    cluster.submit(
        "reset",
        () -> {
          long requestedAtMs = cluster.clients().nowMs();
          retry(shard, it -> reset(it, shard, step))
              .ifPresent(to -> {
                ledger.onReset(to, requestedAtMs);
                cluster.record(step.kind().name(), "took effect");
              });
        });
  }

  private Optional<Place> reset(MessageBroker broker, int shard, KeyOrderStep step) {
    List<QueueId> queues = GroupReaders.queuesOf(broker, MessageLedger.TOPIC);
    if (queues.isEmpty()) {
      return Optional.empty();
    }
    QueueId queue = queues.get(step.subject() / cluster.shards() % queues.size());
    long committed = broker.offsets().committed(GROUP, queue, true).orElse(0);
    Place to = new Place(shard, queue, Math.max(0, committed + 1 - step.amount()));
    cluster.record("resetting", to);
    ledger.beforeReset(to);
    ledger.onOverride();
    broker.operations().groups().progress().move(GROUP, Map.of(queue, to.offset()));
    ledger.onOverride();
    return Optional.of(to);
  }

  /** Returns the queues in which the group's offset is not at the end. */
  List<String> lags() {
    return IntStream.range(0, cluster.shards())
        .boxed()
        .flatMap(shard ->
            retry(shard, it -> it.operations().groups().progress().backlogOf(GROUP))
                .entrySet()
                .stream()
                .filter(it -> it.getValue().lag() > 0)
                .map(it -> it + " at shard " + shard))
        .toList();
  }

  List<WaitingKeyPage.Entry> waitingKeys() {
    return IntStream.range(0, cluster.shards())
        .mapToObj(
            shard -> retry(shard, it -> BrokerAdmin.of(it).groups().waitingKeys(GROUP, "", 10)))
        .flatMap(it -> it.keys().stream())
        .toList();
  }

  private <T> T retry(int shard, Function<MessageBroker, T> request) {
    return client.retry(
        () -> client.ask(shard, ClusterOperator.TIMEOUT_MS, it -> request.apply(it.broker())));
  }
}
