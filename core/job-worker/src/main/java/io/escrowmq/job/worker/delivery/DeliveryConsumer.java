package io.escrowmq.job.worker.delivery;

import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.job.protocol.WorkerReport.DeliveryReport;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.receiver.InboxSubscription;
import io.escrowmq.receiver.internal.DeliveryHorizonClient;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.streams.OnPoison;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes the topic of a delivered table in queue order, passes the messages to a sink, and
 * handles failures. Thread-safe.
 */
public final class DeliveryConsumer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DeliveryConsumer.class);

  /**
   * The POP lease, which determines how long the messages of a killed worker wait for redelivery.
   * POP is used because the queue locks of a killed pull consumer would last a whole minute.
   */
  private static final Duration LEASE = Duration.ofSeconds(10);

  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  /**
   * A failure is forgotten if it has not recurred this long after its retry was due. The message is
   * then assumed to have moved to another worker.
   */
  private static final Duration FAILURE_EXPIRY = Duration.ofMinutes(2);

  private final DeliveredTable table;
  private final DeliverySink sink;
  private final TimeSource time;
  private final Supplier<Optional<String>> problem;
  private final Runnable unsubscribe;
  private final LongAdder delivered = new LongAdder();
  private final LongAdder rejected = new LongAdder();

  /**
   * The pending retries, by message id. A failed message blocks its queue, so each queue has at
   * most one entry.
   */
  private final Map<String, PendingRetry> retries = new ConcurrentHashMap<>();

  /** With checkpoints, the subscription of the last session. */
  private volatile @Nullable Subscription subscription;

  private volatile boolean closing;
  private volatile String lastRejection = "";
  private volatile long lastHealthyMs;

  private record PendingRetry(String cause, boolean rejection, long sinceMs, long dueMs) {}

  private DeliveryConsumer(
      EscrowClient client, DeliveredTable table, DeliverySink sink, TimeSource time) {
    this.time = time;
    this.lastHealthyMs = time.nowMs();
    this.table = table;
    this.sink = sink;
    if (sink instanceof DatabaseSink database) {
      InboxSubscription supervised =
          database.supervise(
              client,
              session ->
                  listen(
                      client,
                      session,
                      session.postponing(this::onFailure),
                      it -> {
                        database.deliver(it, session);
                        database.cleanInboxIfDue(() -> oldestAge(client));
                      }));
      this.problem = supervised::problem;
      this.unsubscribe = supervised::close;
    } else {
      Subscription plain = listen(client, ProgressGate.NONE, this::onFailure, sink::deliver);
      this.problem = () -> plain.lastError().map(Throwable::getMessage);
      this.unsubscribe = plain::close;
    }
  }

  private Duration oldestAge(EscrowClient client) {
    return new DeliveryHorizonClient(new Wire(client))
        .oldestAge(table.group(), List.of(table.delivery().topic()));
  }

  private Subscription listen(
      EscrowClient client,
      ProgressGate gate,
      FailureHandler onFailure,
      Listener<List<Received>> write) {
    Subscription started =
        new Wire(client)
            .listen(
                Wire.inQueueOrder(Listening.to(table.delivery().topic(), table.group()))
                    .lease(LEASE)
                    .concurrency(sink.concurrency())
                    .onFailure(onFailure),
                new ListenerOptions(sink.maxBatchSize(), false, ListenerOptions.PLATFORM_THREADS)
                    .withGate(gate),
                messages -> deliver(messages, write));
    subscription = started;
    return started;
  }

  /** Starts delivering. The destination need not be available. */
  public static DeliveryConsumer start(
      EscrowClient client, DeliveredTable table, JobDestination destination, TimeSource time) {
    return new DeliveryConsumer(
        client,
        table,
        switch (destination) {
          case JobDestination.Http http -> new WebHookSink(table, http, client::send, time);
          case JobDestination.Jdbc database ->
              new DatabaseSink(table, database, time).findDefects();
        },
        time);
  }

  /** Returns the counters, and the oldest failure that still blocks a queue. */
  public DeliveryReport report() {
    long nowMs = time.nowMs();
    retries.values().removeIf(it -> nowMs - it.dueMs() > FAILURE_EXPIRY.toMillis());
    String error = problem.get().orElse("");
    if (error.isEmpty()) {
      lastHealthyMs = nowMs;
    }
    PendingRetry oldest =
        retries.values().stream()
            .min(Comparator.comparingLong(PendingRetry::sinceMs))
            .orElse(new PendingRetry(error, false, lastHealthyMs, nowMs));
    return new DeliveryReport(
        delivered.sum(),
        rejected.sum(),
        oldest.cause(),
        oldest.sinceMs(),
        oldest.rejection(),
        lastRejection);
  }

  /** See {@link DeliverySink#defects}. */
  public List<String> defects() {
    return sink.defects();
  }

  private void deliver(List<Received> messages, Listener<List<Received>> write) throws Exception {
    if (closing) {
      throw DeliveryException.outage("the job is stopping");
    }
    write.handle(messages);
    delivered.add(messages.size());
    if (!retries.isEmpty()) {
      messages.forEach(message -> retries.remove(message.id()));
      if (retries.isEmpty()) {
        log.info("delivery {} has resumed", table.group());
      }
    }
  }

  private Verdict onFailure(Received message, Throwable thrown) {
    if (closing) {
      return Verdict.retry();
    }
    DeliveryException failure =
        thrown instanceof DeliveryException known
            ? known
            : DeliveryException.outage(thrown.toString());
    OnPoison onError = table.script().onError();
    if (!failure.isRejection() || onError == OnPoison.STOP) {
      return retry(message, failure);
    }
    retries.remove(message.id());
    rejected.increment();
    lastRejection = "message " + message.id() + ": " + failure.getMessage();
    if (Long.bitCount(rejected.sum()) == 1) {
      log.warn(
          "delivery {} has rejected {} messages ({}); the last cause: {}",
          table.group(),
          rejected.sum(),
          onError,
          failure.getMessage());
    }
    return onError == OnPoison.SKIP ? Verdict.done() : Verdict.deadLetter();
  }

  /**
   * Schedules another attempt. The backoff equals the time since the message's first failure, so
   * the backoff doubles with each attempt.
   */
  private Verdict retry(Received message, DeliveryException failure) {
    long nowMs = time.nowMs();
    PendingRetry previous = retries.get(message.id());
    long sinceMs = previous == null ? nowMs : previous.sinceMs();
    long backoffMs =
        Math.max(
            failure.retryAfter().toMillis(),
            Math.clamp(nowMs - sinceMs, 1_000, MAX_BACKOFF.toMillis()));
    String cause =
        failure.isRejection()
            ? "message %s was rejected: %s. Fix the destination, or apply the script with SET 'on-error' = 'dead-letter'"
                .formatted(message.id(), failure.getMessage())
            : String.valueOf(failure.getMessage());
    if (retries.isEmpty()) {
      log.warn("delivery {} failed and will retry: {}", table.group(), failure.getMessage());
    }
    retries.put(
        message.id(), new PendingRetry(cause, failure.isRejection(), sinceMs, nowMs + backoffMs));
    return Verdict.retryAfter(Duration.ofMillis(backoffMs));
  }

  @Override
  public void close() {
    Optional.ofNullable(subscription).ifPresent(Wire::beginToClose);
    closing = true;
    unsubscribe.run();
    sink.close();
  }
}
