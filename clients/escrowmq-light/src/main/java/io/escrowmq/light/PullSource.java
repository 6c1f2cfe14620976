package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.receiving.ReaderSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A message source that pulls from the queues assigned to this member, or from all queues for a
 * broadcast.
 */
final class PullSource implements Subscription.Source, QueueRebalancer.RebalanceListener {

  /**
   * The tolerated clock skew between client and broker. A broadcast reads a newly added queue from
   * this long before the subscription began, so that it misses no message.
   */
  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  private final ClientContext clientContext;
  private final ListenerPool listenerPool;
  private final QueueRebalancer queueRebalancer;
  private final String owner;
  private final QueueOwnership.StartPosition subscriptionStart;

  /** The assigned queues by topic. */
  private final Map<String, List<QueueName>> assignments = new ConcurrentHashMap<>();

  /**
   * The reader of each queue. A reader stays in this map until it has ended, so that a queue never
   * has two readers.
   */
  private final Map<QueueName, QueueReader> readers = new ConcurrentHashMap<>();

  /** The readers that are waiting for the listener pool to have capacity. */
  private final Queue<QueueReader> idleReaders = new ConcurrentLinkedQueue<>();

  /**
   * The position at which a broadcast resumes in each queue. Brokers do not store broadcast
   * offsets.
   */
  private final Map<QueueName, QueueOwnership.StartPosition> startPositions =
      new ConcurrentHashMap<>();

  /** The brokers that take no reports, according to their latest response. */
  private final Set<String> brokersWithoutReports = ConcurrentHashMap.newKeySet();

  PullSource(ClientContext clientContext, ListenerPool listenerPool) {
    this.clientContext = clientContext;
    this.listenerPool = listenerPool;
    this.subscriptionStart =
        QueueOwnership.StartPosition.since(clientContext.clock().nowMs() - MAX_CLOCK_SKEW_MS);
    this.owner = clientContext.clientId() + "#" + clientContext.idGenerator().next();
    this.queueRebalancer =
        new QueueRebalancer(clientContext, listenerPool.listening().consumerGroupSpec(), this);
  }

  @Override
  public void onAssigned(String topic, List<QueueName> all, List<QueueName> assigned) {
    // A broadcast reads the initial queues from their end. It reads a queue that appears later from
    // the time of the subscription, because that queue may contain messages sent since then.
    QueueOwnership.StartPosition start =
        assignments.containsKey(topic) ? subscriptionStart : QueueOwnership.StartPosition.END;
    all.forEach(queue -> startPositions.putIfAbsent(queue, start));
    assignments.put(topic, assigned);
    for (QueueReader reader : readers.values()) {
      if (reader.queue().topic().equals(topic) && !assigned.contains(reader.queue())) {
        reader.handOver();
      }
    }
    startReading();
  }

  private void startReading() {
    for (List<QueueName> assignment : assignments.values()) {
      for (QueueName queue : assignment) {
        if (!listenerPool.isClosing() && !readers.containsKey(queue)) {
          startReading(queue);
        }
      }
    }
  }

  private void startReading(QueueName queue) {
    QueueOwnership ownership =
        new QueueOwnership(
            clientContext, listenerPool.listening(), queue, owner, listenerPool.options().gate());
    QueueReader reader =
        new QueueReader(clientContext, listenerPool, ownership, this, takesReports(queue));
    if (readers.putIfAbsent(queue, reader) == null) {
      reader.start(startPositions.getOrDefault(queue, QueueOwnership.StartPosition.END));
      ClientFutures.whenComplete(
          reader.ended(),
          (offset, failure) -> {
            if (offset != null && offset != ConsumerGroupSpec.NO_OFFSET) {
              startPositions.put(
                  queue, new QueueOwnership.StartPosition(offset, 0, ownership.incarnation()));
            }
            readers.remove(queue);
          });
      if (listenerPool.isClosing()
          || !assignments.getOrDefault(queue.topic(), List.of()).contains(queue)) {
        reader.handOver(); // the assignment changed or closing began in the meantime
      }
    }
  }

  private boolean takesReports(QueueName queue) {
    return listenerPool.listening().sendsReports()
        && !brokersWithoutReports.contains(queue.broker());
  }

  /** Makes the next readers of the broker's queues send no reports, until the next heartbeat. */
  void onReportsUnsupported(QueueName queue) {
    brokersWithoutReports.add(queue.broker());
  }

  /** Arranges for {@link QueueReader#pull} to be called when the reader has reserved memory. */
  void onIdle(QueueReader reader) {
    idleReaders.add(reader);
    resume();
  }

  int readerCount() {
    return readers.size();
  }

  @Override
  public void onOffsetReset(QueueName queue, long offset) {
    QueueReader reader = readers.get(queue);
    if (reader != null) {
      reader.moveTo(offset);
    }
  }

  @Override
  public void tick(long nowNanos) {
    queueRebalancer.tick(nowNanos);
    for (QueueReader reader : readers.values()) {
      if (!reader.sendsReports() && takesReports(reader.queue())) {
        reader.handOver();
      }
      reader.tick(nowNanos);
    }
    startReading();
    resume();
  }

  @Override
  public void resume() {
    while (!idleReaders.isEmpty() && listenerPool.prefetchLimiter().demand() > 0) {
      QueueReader reader = reserveForNextReader();
      if (reader == null) {
        return;
      }
      reader.pull();
    }
  }

  /**
   * Serves the readers in turn, so that small responses cannot starve a queue of large messages.
   */
  private synchronized @Nullable QueueReader reserveForNextReader() {
    QueueReader reader = idleReaders.peek();
    return reader != null && reader.tryReserve() ? idleReaders.poll() : null;
  }

  @Override
  public boolean hasStarted() {
    ConsumerGroupSpec consumerGroupSpec = listenerPool.listening().consumerGroupSpec();
    return consumerGroupSpec.subscriptionFilters().stream()
            .allMatch(it -> assignments.containsKey(it.topic()))
        && (consumerGroupSpec.mode() != ConsumerGroupSpec.ConsumeMode.BROADCAST
            || assignments.values().stream()
                .flatMap(List::stream)
                .map(readers::get)
                .allMatch(it -> it != null && it.hasStarted()));
  }

  @Override
  public Optional<ClientException> currentFailure() {
    return queueRebalancer
        .lastFailure()
        .or(() -> readers.values().stream().flatMap(it -> it.lastFailure().stream()).findFirst());
  }

  @Override
  public void onHeartbeat(ServerChannel broker, InboundFrame response) {
    listenerPool.invoker().onHeartbeat(response);
    if (ReaderSpec.isSupportedBy(response)) {
      brokersWithoutReports.remove(broker.name());
    } else {
      brokersWithoutReports.add(broker.name());
    }
  }

  @Override
  public void beginToClose() {
    queueRebalancer.prepareToLeave();
    readers.values().forEach(QueueReader::close);
    Future<?> unused = leaveAfter(List.copyOf(readers.values()));
  }

  /**
   * Commits the final offsets and then leaves the group. The offsets come first, because the other
   * members take over the queues as soon as this member has left.
   */
  @Override
  public CompletableFuture<?> leave() {
    List<QueueReader> all = List.copyOf(readers.values());
    all.forEach(QueueReader::end);
    return leaveAfter(all);
  }

  private CompletableFuture<?> leaveAfter(List<QueueReader> all) {
    return ClientFutures.allCompleted(all.stream().map(QueueReader::ended).toList())
        .thenCompose(ended -> queueRebalancer.leave());
  }
}
