package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Transactions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** One sender for each kind of message, a consumer, and the record of what must arrive. */
final class SwitchoverLoad implements AutoCloseable {
  static final String TOPIC = "payments";

  private static final Duration SEND_INTERVAL = Duration.ofMillis(50);
  private static final Duration DELAY = Duration.ofSeconds(2);

  private enum Kind {
    PLAIN,
    DELAYED,
    COMMITTED,
    COMMITTED_BY_CHECK_BACK,
    ROLLED_BACK
  }

  private final Map<String, Kind> acknowledged = new ConcurrentHashMap<>();
  private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();
  private final Set<String> received = ConcurrentHashMap.newKeySet();

  /** The start of the latest acknowledged send, for each kind and for each broker. */
  private final Map<String, Long> lastSendNanos = new ConcurrentHashMap<>();

  private final AtomicInteger failures = new AtomicInteger();
  private final EscrowClient client;
  private final Transactions transactions;
  private final List<Thread> senders;
  private volatile boolean sending = true;

  SwitchoverLoad(String nameServers) {
    client = EscrowClient.at(nameServers).start();
    transactions =
        client.transactions("payers", key -> outcomes.getOrDefault(key, Outcome.UNKNOWN));
    client.listen(Listening.to(TOPIC, "ledger").byQueue(), it -> received.add(it.text()));
    senders =
        Arrays.stream(Kind.values())
            .map(kind -> Thread.ofVirtual().start(() -> sendAll(kind)))
            .toList();
  }

  private void sendAll(Kind kind) {
    for (int number = 0; sending; number++) {
      String key = TOPIC + "-" + kind + "-" + number;
      Outgoing message = Outgoing.to(TOPIC, key);
      long startNanos = System.nanoTime();
      try {
        switch (kind) {
          case PLAIN -> lastSendNanos.put(client.send(message).broker(), startNanos);
          case DELAYED -> client.send(message.deliverAt(Instant.now().plus(DELAY)));
          case COMMITTED -> hold(kind, key, message).commit();
          case COMMITTED_BY_CHECK_BACK -> hold(kind, key, message);
          case ROLLED_BACK -> hold(kind, key, message).rollback();
        }
        acknowledged.put(key, kind);
        lastSendNanos.put(kind.name(), startNanos);
      } catch (ClientException e) {
        failures.incrementAndGet();
      }
      LockSupport.parkNanos(SEND_INTERVAL.toNanos());
    }
  }

  /** Sends a half message and decides locally. The decision holds even if its request fails. */
  private Transaction hold(Kind kind, String key, Outgoing message) {
    try {
      Transaction transaction = transactions.begin(key);
      transaction.send(message);
      outcomes.put(key, kind == Kind.ROLLED_BACK ? Outcome.ROLLBACK : Outcome.COMMIT);
      acknowledged.put(key, kind);
      return transaction;
    } finally {
      outcomes.putIfAbsent(key, Outcome.ROLLBACK);
    }
  }

  /** Waits until new sends of every kind, and to every broker, have been acknowledged. */
  void awaitSends(int brokers) {
    long sinceNanos = System.nanoTime();
    await("sends of every kind and to every broker")
        .until(
            () ->
                lastSendNanos.entrySet().stream()
                    .filter(it -> it.getValue() - sinceNanos > 0)
                    .map(Map.Entry::getKey)
                    .toList(),
            resumed -> resumed.size() == Kind.values().length + brokers);
  }

  /** Waits for the delayed messages that have been acknowledged so far. */
  void awaitDelayedMessages() {
    awaitReceived(keysOf(Kind.DELAYED));
  }

  /**
   * Verifies the arrival of all acknowledged messages and of no rolled-back one; returns a summary.
   */
  String stopAndRecount() throws InterruptedException {
    sending = false;
    for (Thread sender : senders) {
      sender.join();
    }
    await("the decision of all transactions")
        .until(() -> transactions.undecidedKeys(TOPIC), Set::isEmpty);
    Map<Kind, Integer> counts = new TreeMap<>();
    for (Kind kind : Kind.values()) {
      counts.put(kind, keysOf(kind).size());
      if (kind != Kind.ROLLED_BACK) {
        awaitReceived(keysOf(kind));
      }
    }
    assertThat(received)
        .filteredOn(key -> outcomes.get(key) == Outcome.ROLLBACK)
        .as("rolled-back messages that arrived")
        .isEmpty();
    return "acknowledged "
        + counts
        + ", none is missing, no rolled-back one arrived; "
        + failures
        + " calls failed";
  }

  private List<String> keysOf(Kind kind) {
    return acknowledged.keySet().stream().filter(key -> acknowledged.get(key) == kind).toList();
  }

  private void awaitReceived(List<String> keys) {
    await("the acknowledged messages that are missing")
        .until(
            () -> keys.stream().filter(key -> !received.contains(key)).limit(20).toList(),
            List::isEmpty);
  }

  private static ConditionFactory await(String subject) {
    return Awaitility.await(subject).atMost(Duration.ofSeconds(90));
  }

  @Override
  public void close() {
    sending = false;
    client.close();
  }
}
