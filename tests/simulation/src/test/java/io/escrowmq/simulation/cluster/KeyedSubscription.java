package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;

/** One process's subscription at one shard, which processes each key in order. */
final class KeyedSubscription {
  static final long LEASE_MS = 6_000;
  static final long WAIT_MS = 2_000;
  static final int BATCH_SIZE = 6;
  private static final int MAX_PAUSE_MS = 200;
  private static final int MAX_REBALANCE_PAUSE_MS = 2_500;

  private final Settings settings;
  private final ConsumerConnection connection;
  private final KeyedListener listener;
  private final CallGate gate;
  private final SimulatedProcess process;
  private final Map<QueueId, QueueReader> readers = new TreeMap<>();

  record Settings(
      String group,
      String topic,
      Receiving receiving,
      int maxPerKey,
      ProgressReport.FailureRules rules) {}

  private record Popped(List<Message> messages, PopLease lease) {}

  KeyedSubscription(
      Settings settings, ConsumerConnection connection, KeyedListener listener, CallGate gate) {
    this.settings = settings;
    this.connection = connection;
    this.listener = listener;
    this.gate = gate;
    this.process = connection.process();
  }

  void start() {
    ReaderOptions options = newOptions();
    switch (settings.receiving()) {
      case PULL -> repeat(MAX_REBALANCE_PAUSE_MS, this::rebalance);
      case POP -> repeat(MAX_PAUSE_MS, () -> popWithReports(options));
      case POP_WITH_RECEIPTS -> repeat(MAX_PAUSE_MS, this::popWithReceipts);
    }
  }

  private void repeat(int maxPauseMs, Runnable round) {
    process.start(
        "subscription",
        () -> {
          while (listener.isActive()) {
            round.run();
            process.sleepMs(process.random().nextInt(1, maxPauseMs));
          }
        });
  }

  private ReaderOptions newOptions() {
    String id = process + "-" + Integer.toHexString(process.random().nextInt());
    return new ReaderOptions(KeyOrder.KEY, settings.maxPerKey(), id, LEASE_MS);
  }

  private QueueReader newReader(QueueId queue, ReaderOptions options) {
    QueueReader reader = new QueueReader(settings, queue, options, connection, listener, gate);
    reader.start();
    return reader;
  }

  private void rebalance() {
    connection
        .request(this::heartbeat)
        .ifPresent(queues -> {
          List<QueueId> assigned = queues.stream().filter(listener::isAssigned).toList();
          readers.forEach((queue, reader) -> {
            if (!assigned.contains(queue)) {
              reader.release();
            }
          });
          readers.values().removeIf(QueueReader::hasEnded);
          assigned.forEach(it -> readers.computeIfAbsent(it, _ -> newReader(it, newOptions())));
        });
  }

  private List<QueueId> heartbeat(MessageBroker broker) {
    GroupReaders.heartbeat(broker, connection.connection(), settings.group(), settings.topic());
    return Stream.of(settings.topic(), TopicNames.retryOf(settings.group()))
        .flatMap(it -> GroupReaders.queuesOf(broker, it).stream())
        .toList();
  }

  private void popWithReports(ReaderOptions options) {
    if (!readers.values().stream().allMatch(QueueReader::mayFetch)) {
      return;
    }
    readers.values().forEach(QueueReader::beforeFetch);
    long fetchedAtMs = process.nowMs();
    pop(options)
        .ifPresent(popped -> {
          for (Message message : popped.messages()) {
            readers
                .computeIfAbsent(message.queueId(), it -> newReader(it, options))
                .accept(message, true, popped.lease().alone(), fetchedAtMs);
          }
        });
  }

  private Optional<Popped> pop(ReaderOptions options) {
    PopRequest request =
        new PopRequest(
                connection.connection(),
                settings.group(),
                settings.topic(),
                PopRequest.ANY_QUEUE,
                QueueStride.ALL,
                BATCH_SIZE,
                LEASE_MS,
                WAIT_MS,
                Optional.of(GroupReaders.everything(settings.topic())),
                false,
                "")
            .with(options);
    return connection.request(broker -> {
      try (PopAnswer answer = BrokerExceptions.await(broker.consuming().popping().pop(request))) {
        return new Popped(answer.messages().stream().map(Message::copy).toList(), answer.lease());
      }
    });
  }

  /** Runs all messages of a response in parallel, because the broker alone keeps their order. */
  private void popWithReceipts() {
    long fetchedAtMs = process.nowMs();
    pop(ReaderOptions.BY_KEY)
        .ifPresent(popped -> {
          for (Message message : popped.messages()) {
            Delivery delivery = Delivery.of(message, popped.lease());
            listener.onDelivered(message, delivery.toString(), fetchedAtMs);
            process.start("call", () -> callWithReceipt(message, delivery, fetchedAtMs));
          }
        });
  }

  private void callWithReceipt(Message message, Delivery delivery, long fetchedAtMs) {
    AtomicBoolean running = new AtomicBoolean(true);
    listener.onLeased(message, delivery.toString(), fetchedAtMs, running::get);
    process.start(
        "renewal",
        () -> {
          for (process.sleepMs(LEASE_MS / 3); running.get(); process.sleepMs(LEASE_MS / 3)) {
            request(it -> it.leases().hold(settings.group(), List.of(delivery), LEASE_MS));
          }
        });
    Outcome outcome = listener.call(message, fetchedAtMs);
    running.set(false);
    connection.record(outcome.name(), delivery);
    String group = settings.group();
    long delayMs = QueueReader.anyDelayMs(process);
    request(it ->
        switch (outcome) {
          case DONE -> it.ack(group, List.of(delivery));
          case FAILED -> it.reportFailure(group, delivery, delayMs, ConsumerFailure.UNKNOWN);
          case RETURNED -> it.leases().suspend(group, delivery, delayMs);
          case DEAD -> it.leases().giveUp(group, delivery);
          case RUNNING, ALONE -> throw new IllegalStateException(outcome + " ends no call");
        });
  }

  private void request(Function<PopServices, CompletionStage<?>> request) {
    connection.request(it -> BrokerExceptions.await(request.apply(it.consuming().popping())));
  }
}
