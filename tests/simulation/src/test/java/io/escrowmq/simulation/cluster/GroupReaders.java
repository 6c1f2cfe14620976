package io.escrowmq.simulation.cluster;

import static io.escrowmq.simulation.cluster.MessageLedger.TOPIC;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The consumers of three groups, which read all shards concurrently. */
final class GroupReaders {
  private static final String ORDERED_POP = "ordered-pop";
  private static final String ORDERED_PULL = "ordered-pull";
  private static final String UNORDERED_POP = "unordered-pop";
  static final List<String> GROUPS = List.of(ORDERED_POP, ORDERED_PULL, UNORDERED_POP);

  private static final int BATCH_SIZE = 4;
  private static final long LEASE_MS = 5_000;
  private static final long WAIT_MS = 2_000;

  private final SimulatedCluster cluster;
  private final MessageLedger ledger;
  private final long[] stalledUntilMs = new long[SimulatedCluster.MAX_SHARDS];
  private final SimulatedConnection puller = ClusterClient.connection(ORDERED_PULL);

  record Pulled(List<Message> messages, long nextOffset, boolean moved) {}

  record Leased(Message message, Delivery delivery) {}

  GroupReaders(SimulatedCluster cluster, MessageLedger ledger) {
    this.cluster = cluster;
    this.ledger = ledger;
  }

  void start() {
    startPopping(ORDERED_POP, TOPIC, it -> ledger.onDelivered(ORDERED_POP, true, it));
    startPopping(UNORDERED_POP, TOPIC, it -> ledger.onDelivered(UNORDERED_POP, false, it));
    cluster.repeatOnEachShard(ORDERED_PULL, 1_500, this::pullAndCommit);
  }

  /** Lets a backlog grow on one shard. */
  void stall(int shard, long durationMs) {
    stalledUntilMs[shard] = cluster.clients().steadyMs() + durationMs;
  }

  List<String> undelivered() {
    return GROUPS.stream()
        .flatMap(
            group -> ledger.undelivered(group).stream().limit(3).map(it -> it + " to " + group))
        .toList();
  }

  static PopRequest popRequest(String client, String group, String topic, boolean ordered) {
    return new PopRequest(
        ClusterClient.connection(client),
        group,
        topic,
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        BATCH_SIZE,
        LEASE_MS,
        WAIT_MS,
        Optional.of(everything(topic)),
        ordered,
        "");
  }

  static List<QueueId> queuesOf(MessageBroker broker, String topic) {
    int count = broker.topics().route(topic).map(TopicConfig::readQueues).orElse(0);
    return IntStream.range(0, count).mapToObj(it -> new QueueId(topic, it)).toList();
  }

  /** Pulls without waiting, and returns a response that need not be closed. */
  static Pulled pull(
      MessageBroker broker,
      SimulatedConnection client,
      String group,
      QueueId queue,
      long offset,
      OptionalLong commit) {
    PullRequest request =
        new PullRequest(
            client,
            client.id(),
            group,
            queue,
            offset,
            BATCH_SIZE,
            Integer.MAX_VALUE,
            commit,
            0,
            Optional.of(everything(queue.topic())),
            1);
    try (PullAnswer answer = BrokerExceptions.await(broker.consuming().pull(request))) {
      return new Pulled(
          answer.messages().stream().map(Message::copy).toList(),
          answer.nextOffset(),
          answer.status() == PullAnswer.Status.OFFSET_MOVED);
    }
  }

  static void heartbeat(
      MessageBroker broker, SimulatedConnection client, String group, String topic) {
    var membership =
        new Heartbeat.Consumer(
            group,
            Heartbeat.ConsumeType.PASSIVELY,
            Heartbeat.MessageModel.CLUSTERING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(everything(topic), everything(TopicNames.retryOf(group))));
    broker.groups().heartbeat(client, new Heartbeat(client.id(), Set.of(), List.of(membership)));
  }

  void startPopping(String group, String topic, Consumer<Message> listener) {
    PopRequest request = popRequest(group, group, topic, group.equals(ORDERED_POP));
    cluster.repeatOnEachShard(
        group,
        500,
        (client, shard) -> {
          awaitEndOfStall(shard);
          for (Leased leased :
              client
                  .call(
                      shard,
                      it -> it.consuming().popping().pop(request).thenApply(GroupReaders::copy))
                  .value()
                  .orElse(List.of())) {
            listener.accept(leased.message());
            client.call(
                shard, it -> it.consuming().popping().ack(group, List.of(leased.delivery())));
          }
        });
  }

  static List<Leased> copy(PopAnswer answer) {
    try (answer) {
      return answer.messages().stream()
          .map(it -> new Leased(it.copy(), Delivery.of(it, answer.lease())))
          .toList();
    }
  }

  private void pullAndCommit(ClusterClient client, int shard) {
    awaitEndOfStall(shard);
    for (Message message :
        client
            .ask(shard, SimulatedServer.REQUEST_TIMEOUT_MS, it -> lockAndPull(it.broker()))
            .value()
            .orElse(List.of())) {
      ledger.onDelivered(ORDERED_PULL, true, message);
      client.ask(
          shard,
          SimulatedServer.REQUEST_TIMEOUT_MS,
          it -> {
            it.broker()
                .offsets()
                .commit(ORDERED_PULL, message.queueId(), message.queueOffset() + 1);
            return true;
          });
    }
  }

  private List<Message> lockAndPull(MessageBroker broker) {
    List<QueueId> queues = queuesOf(broker, TOPIC);
    List<Message> messages = new ArrayList<>();
    for (QueueId queue :
        new TreeSet<>(broker.consuming().lock(ORDERED_PULL, puller.id(), queues))) {
      long offset =
          Math.max(
              broker.offsets().bounds(queue).min(),
              broker.offsets().committed(ORDERED_PULL, queue, true).orElse(0));
      messages.addAll(
          pull(broker, puller, ORDERED_PULL, queue, offset, OptionalLong.empty()).messages());
    }
    return messages;
  }

  private void awaitEndOfStall(int shard) {
    cluster.clients().sleepMs(stalledUntilMs[shard] - cluster.clients().steadyMs());
  }

  static Subscription everything(String topic) {
    return new Subscription(topic, Subscription.TAG, Subscription.ALL, 1);
  }
}
