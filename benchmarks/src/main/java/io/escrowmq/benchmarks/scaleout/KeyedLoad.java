package io.escrowmq.benchmarks.scaleout;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Transaction;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Sends keyed transactional messages to clusters, and consumes and checks them. A <i>queue</i> is
 * the topic's only queue on one shard, numbered through all clusters. Thread-safe.
 */
final class KeyedLoad implements AutoCloseable {

  static final String TOPIC = "payments";

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String PROBE = "probe";

  private final DeliveryLedger ledger;
  private final int queuesPerCluster;
  private final List<String> keys;
  private final List<EscrowClient> producers = new ArrayList<>();
  private final List<EscrowClient> consumers = new ArrayList<>();
  private final List<String> brokers = new ArrayList<>();
  private final AtomicLong transactions = new AtomicLong();

  KeyedLoad(List<String> clusters, int bodyBytes) {
    ledger = new DeliveryLedger(bodyBytes);
    queuesPerCluster = ClusterTopology.SHARDS / clusters.size();
    keys =
        IntStream.range(0, ClusterTopology.SHARDS)
            .mapToObj(it -> keyOf(it % queuesPerCluster))
            .toList();
    for (String cluster : clusters) {
      // Every transaction is committed by its sender, so a check-back can only come too early.
      producers.add(
          EscrowClient.at(cluster)
              .timeout(TIMEOUT)
              .transactions("payers", _ -> Outcome.UNKNOWN)
              .start());
      consumers.add(EscrowClient.at(cluster).timeout(TIMEOUT).start());
    }
  }

  /** Returns an ordering key that the documented rule assigns to a queue of a cluster. */
  private String keyOf(int queue) {
    return IntStream.iterate(0, it -> it + 1)
        .mapToObj(it -> "account-" + it)
        .filter(key -> Math.abs(key.hashCode() % queuesPerCluster) == queue)
        .findFirst()
        .orElseThrow();
  }

  /** Starts the consumers, and checks that each queue is on a shard of its own. */
  void connect() {
    Set<String> shards = new HashSet<>();
    for (int queue = 0; queue < ClusterTopology.SHARDS; queue++) {
      Outgoing probe = Outgoing.to(TOPIC, PROBE).tag(PROBE).orderedBy(keys.get(queue));
      brokers.add(producerOf(queue).send(probe).broker());
      shards.add(queue / queuesPerCluster + "/" + brokers.getLast());
    }
    if (shards.size() < ClusterTopology.SHARDS) {
      throw new IllegalStateException("the keys do not reach every shard, only " + brokers);
    }
    for (EscrowClient consumer : consumers) {
      Subscription subscription =
          consumer.listen(Listening.to(TOPIC, "payees").byQueue().ordered(), this::receive);
      if (!subscription.awaitStart(TIMEOUT)) {
        throw new IllegalStateException("a consumer did not start: " + subscription.lastError());
      }
    }
  }

  private void receive(Received message) {
    if (message.tag().isEmpty()) {
      ledger.receive(message.body());
    }
  }

  private EscrowClient producerOf(int queue) {
    return producers.get(queue / queuesPerCluster);
  }

  String brokerOf(int queue) {
    return brokers.get(queue);
  }

  /**
   * Holds and commits one message. The order is checked for each sender and queue, so only one
   * thread at a time may use a sender's number.
   */
  void send(int sender, int queue) {
    int sequence = sender * ClusterTopology.SHARDS + queue;
    Transaction transaction = producerOf(queue).begin("t-" + transactions.incrementAndGet());
    transaction.send(Outgoing.to(TOPIC, ledger.nextBody(sequence)).orderedBy(keys.get(queue)));
    transaction.commit();
    ledger.acknowledge(sequence);
  }

  /** Sends a number of messages to each queue, with one thread for each. */
  void fill(int messagesPerQueue) throws Exception {
    ClientLoad.inThreads(
        ClusterTopology.SHARDS,
        (queue, shouldContinue) -> {
          for (int i = 0; i < messagesPerQueue && shouldContinue.getAsBoolean(); i++) {
            send(0, queue);
          }
        });
  }

  long deliveries() {
    return ledger.deliveries();
  }

  /**
   * Waits for all acknowledged messages, and returns their number.
   *
   * @throws IllegalStateException if a message is missing, damaged or out of order
   */
  long verify() throws IOException, InterruptedException {
    Long _ = ServerPoller.poll(TIMEOUT, ledger::outstanding, missing -> missing == 0);
    return ledger.verify();
  }

  @Override
  public void close() {
    producers.forEach(EscrowClient::close);
    consumers.forEach(EscrowClient::close);
  }
}
