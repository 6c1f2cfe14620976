package io.escrowmq.simulation.driver;

import io.escrowmq.broker.settings.DelayLevels;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A consumer that owns all queues and keeps its positions in memory, as RocketMQ's push consumers
 * do. Like the C++ client, it ignores the broker's notifications.
 */
final class PullConsumer extends GroupConsumer {
  /** The delays of a client's own retries, by the number of earlier attempts. */
  private static final List<Integer> OWN_RETRY_DELAYS_MS = List.of(10_000, 30_000, 60_000);

  private final SimulatedConnection connection;
  private final Map<QueueId, Long> positions = new HashMap<>();
  private final boolean broadcast;
  private final Subscription retries;
  private boolean recordBatches;
  private String incarnation = "";

  PullConsumer(SimulatedBroker broker, GroupSpec spec) {
    super(broker, spec);
    this.connection = new SimulatedConnection(spec.name(), broker.client()::caller);
    this.broadcast = spec.mode() == GroupSpec.Mode.BROADCAST;
    this.retries =
        new Subscription(TopicNames.retryOf(spec.name()), Subscription.TAG, Subscription.ALL, 1);
  }

  @Override
  void poll() {
    heartbeat();
    restartBroadcastIfReturned();
    // Every other poll receives record batches as they are stored, as the light client does.
    recordBatches = !recordBatches;
    List<QueueId> queues = new ArrayList<>(group().topic().queues());
    if (!broadcast) {
      queues.add(new QueueId(retries.topic(), 0));
    }
    positions.keySet().removeIf(queue -> !broadcast && !queues.contains(queue));
    queues.forEach(queue -> positions.computeIfAbsent(queue, this::takeOver));
    group().start();
    for (QueueId queue : queues) {
      boolean more = true;
      while (more && batchSize() > 0) {
        more = broker.unlessOutage(() -> pull(queue)).orElse(false);
      }
    }
  }

  /**
   * Each opening of a restored store may return a broadcasting consumer to the first reused offset,
   * because the broker cannot know which store the consumer has read.
   */
  private void restartBroadcastIfReturned() {
    String current = broker.node().broker().offsets().positions().incarnation();
    if (broadcast && broker.wasRestored() && !positions.isEmpty() && !current.equals(incarnation)) {
      positions.clear();
      group().forgetProgress();
    }
    incarnation = current;
  }

  private void heartbeat() {
    // A member that has expired, or whose broker has restarted, is assigned its queues anew.
    if (!broadcast && broker.node().broker().groups().members(spec.name()).isEmpty()) {
      positions.clear();
    }
    Heartbeat.Consumer membership =
        new Heartbeat.Consumer(
            spec.name(),
            Heartbeat.ConsumeType.PASSIVELY,
            broadcast ? Heartbeat.MessageModel.BROADCASTING : Heartbeat.MessageModel.CLUSTERING,
            spec.fromEnd() ? Heartbeat.ConsumeFrom.LAST_OFFSET : Heartbeat.ConsumeFrom.FIRST_OFFSET,
            broadcast ? Set.of(subscription()) : Set.of(subscription(), retries));
    for (int name = 0; name < broker.node().names().size(); name++) {
      broker
          .client()
          .route(name)
          .services()
          .groups()
          .heartbeat(connection, new Heartbeat(connection.id(), Set.of(), List.of(membership)));
    }
  }

  /** Locks a newly assigned queue, and returns the offset at which to start. */
  private long takeOver(QueueId queue) {
    if (broadcast) {
      return 0;
    }
    BrokerServices services = servicesOf(queue);
    Invariant.DELIVERY.require(
        broker.node().broker().groups().assignableMembers(spec.name()).contains(connection.id()),
        "the member of %s is assigned no queues",
        spec);
    Set<QueueId> locked =
        services.consuming().lock(spec.name(), connection.id(), List.of(routed(queue)));
    Invariant.DELIVERY.require(
        !locked.isEmpty(), "the only member of %s cannot lock %s", spec, queue);
    long offset = services.offsets().committed(spec.name(), routed(queue), true).orElseThrow();
    commit(queue, offset);
    return offset;
  }

  private boolean pull(QueueId queue) {
    PullRequest request =
        new PullRequest(
            connection,
            connection.id(),
            spec.name(),
            routed(queue),
            positions.get(queue),
            batchSize(),
            Integer.MAX_VALUE,
            OptionalLong.empty(),
            0,
            Optional.empty(),
            1);
    ConsumeServices consuming = servicesOf(queue).consuming();
    try (PullAnswer answer =
        awaitMessages(
            recordBatches ? consuming.pullRecordBatches(request) : consuming.pull(request))) {
      for (Message message : unpack(answer, request.offset())) {
        PendingDelivery delivery = receive(message, 0);
        react(message, delivery, broadcast ? Reaction.ACKNOWLEDGE : takeReaction());
      }
      if (positions.put(queue, answer.nextOffset()) != answer.nextOffset() && !broadcast) {
        commit(queue, answer.nextOffset());
      }
      return answer.status() != PullAnswer.Status.NOTHING_NEW;
    }
  }

  private static List<Message> unpack(PullAnswer answer, long fromOffset) {
    return answer.messages().stream()
        .flatMap(it -> it.isRecordBatch() ? RecordBatch.of(it).unpack().stream() : Stream.of(it))
        .filter(it -> it.queueOffset() >= fromOffset)
        .toList();
  }

  private void react(Message message, PendingDelivery delivery, Reaction reaction) {
    if (reaction == Reaction.FAIL) {
      int delayMs =
          sendBack(message, RETRY_DELAY_MS)
              ? RETRY_DELAY_MS
              : OWN_RETRY_DELAYS_MS.get(message.reconsumeTimes());
      group().fail(delivery, broker.nowMs() + delayMs);
    } else if (reaction == Reaction.DEAD_LETTER) {
      sendBack(message, -1);
      group().giveUp(delivery);
    } else {
      group().acknowledge(delivery);
    }
  }

  /** Returns false if the consumer had to send the retry itself. */
  private boolean sendBack(Message message, int delay) {
    SendBackRequest request =
        new SendBackRequest(
            spec.name(),
            message.position(),
            message.uniqueKey().orElseThrow(),
            delay,
            OptionalInt.empty(),
            0,
            FAILURE);
    SendServices sending = broker.client().services().sending();
    try {
      broker.client().await(sending.sendBack(request));
      return true;
    } catch (BrokerException e) {
      // An archived message has no position in a copied or restored store.
      if (e.code() != ErrorCode.MESSAGE_NOT_FOUND
          || !broker.node().spec().archive()
          || broker.node().starts() == 1) {
        throw e;
      }
      broker.client().await(sending.send(asRetry(message, delay < 0 ? 0 : group().maxRetries())));
      return false;
    }
  }

  /** Returns the request with which official clients continue after a failed send-back. */
  private SendRequest asRetry(Message message, int maxRetries) {
    Map<String, String> properties = MessageProperties.parse(message.propertiesText());
    properties.remove(MessageProperties.TRANSACTION);
    properties.put(MessageProperties.RETRY_TOPIC, spec.topic());
    properties.put(
        MessageProperties.DELAY_LEVEL,
        Integer.toString(DelayLevels.RETRY_BASE + message.reconsumeTimes()));
    return new SendRequestBuilder(retries.topic())
        .queue(0)
        .sender("CLIENT_INNER_PRODUCER", "", SimulatedConnection.ADDRESS, broker.nowMs())
        .contents(MessageProperties.format(properties), message.body())
        .reconsumed(message.reconsumeTimes() + 1, OptionalInt.of(maxRetries))
        .build();
  }

  private void commit(QueueId queue, long offset) {
    servicesOf(queue).offsets().commitProgress(spec.name(), routed(queue), offset);
  }

  private BrokerServices servicesOf(QueueId queue) {
    return broker.client().route(queue.queue()).services();
  }

  private QueueId routed(QueueId queue) {
    return new QueueId(queue.topic(), broker.client().route(queue.queue()).queue());
  }

  @Override
  void disconnect() {
    broker.node().broker().consuming().unlock(spec.name(), connection.id(), positions.keySet());
    for (BrokerServices name : broker.node().names()) {
      name.groups().unregister(connection, connection.id(), "", spec.name());
      name.groups().connectionClosed(connection);
    }
  }
}
