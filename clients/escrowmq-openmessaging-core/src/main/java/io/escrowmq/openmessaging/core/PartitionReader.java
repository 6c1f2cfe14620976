package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads partitions from offsets that the application may choose. Each poll returns messages of one
 * partition, which count as processed when the application polls again. Thread-safe.
 */
public final class PartitionReader {

  private static final Logger log = LoggerFactory.getLogger(PartitionReader.class);

  private static final long COMMIT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

  private final DriverConnection connection;
  private final Object lock = new Object();

  /**
   * The cursors in round-robin order. This field and the fields below are guarded by {@code lock}.
   */
  private final Map<QueueName, Cursor> cursors = new LinkedHashMap<>();

  private ConsumerGroupSpec consumerGroupSpec;
  private long committedNanos = System.nanoTime();
  private boolean failing;

  /** The read state of one partition. */
  private static final class Cursor {
    /** The offset of the next message to return to the application. */
    private long next;

    /**
     * The offset to commit. It is the value that {@code next} had when the application last called
     * poll, because a poll confirms the messages of all earlier polls.
     */
    private long processed = ConsumerGroupSpec.NO_OFFSET;

    /** The incarnation of the broker's store in which {@code next} is valid. */
    private String incarnation = StoreIdentity.NO_INCARNATION;

    private boolean paused;
    private boolean pulling;
    private @Nullable InboundFrame response;

    Cursor(long next) {
      this.next = next;
    }
  }

  /** Creates a reader without partitions. The caller still owns the connection. */
  public PartitionReader(DriverConnection connection, String consumerId) {
    this.connection = connection;
    this.consumerGroupSpec =
        new ConsumerGroupSpec(consumerId, ConsumerGroupSpec.ConsumeMode.POLL, List.of());
  }

  /**
   * Joins the consumer group, and returns a task that leaves the group.
   *
   * @param listener is notified of the partitions assigned to this consumer; must not block
   */
  public Runnable join(Collection<SubscriptionFilter> filters, Wire.AssignmentListener listener) {

    synchronized (lock) {
      consumerGroupSpec =
          new ConsumerGroupSpec(
              consumerGroupSpec.name(), ConsumerGroupSpec.ConsumeMode.POLL, List.copyOf(filters));
      // Discards prefetched messages, which may have been pulled with a different filter.
      cursors.replaceAll((queue, cursor) -> moved(cursor, cursor.next));
      return connection.wire().join(consumerGroupSpec, listener);
    }
  }

  /**
   * Replaces the assigned partitions that match {@code scope} with the given partitions. Other
   * assigned partitions are unaffected. Does not block.
   */
  public void read(Predicate<QueueName> scope, Collection<QueueName> partitions) {
    synchronized (lock) {
      for (QueueName queue : List.copyOf(cursors.keySet())) {
        if (scope.test(queue) && !partitions.contains(queue)) {
          commitAsync(queue, Objects.requireNonNull(cursors.remove(queue)));
        }
      }
      partitions.forEach(
          queue -> cursors.putIfAbsent(queue, new Cursor(ConsumerGroupSpec.NO_OFFSET)));
      lock.notifyAll();
    }
  }

  /**
   * Returns messages of one partition, or an empty list on timeout or interrupt.
   *
   * @param mapping converts a message for the application. If a conversion fails, the preceding
   *     messages are returned. If there are none, this poll fails, and so does every poll of the
   *     partition until the application seeks past the message
   */
  public <T> List<T> poll(long timeoutMs, Function<FetchedMessage, T> mapping) {
    long deadline =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMs, PopReceiver.MAX_WAIT_MS));
    synchronized (lock) {
      cursors.values().forEach(cursor -> cursor.processed = cursor.next);
      if (System.nanoTime() - committedNanos >= COMMIT_INTERVAL_NANOS) {
        committedNanos = System.nanoTime();
        cursors.forEach((queue, cursor) -> commitAsync(queue, cursor));
      }
      try {
        List<T> found = take(mapping);
        for (long left = deadline - System.nanoTime();
            found.isEmpty() && left > 0;
            left = deadline - System.nanoTime()) {
          if (cursors.values().stream()
              .allMatch(cursor -> cursor.paused || cursor.response == null)) {
            TimeUnit.NANOSECONDS.timedWait(lock, left);
          }
          found = take(mapping);
        }
        return found;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return List.of();
      }
    }
  }

  private <T> List<T> take(Function<FetchedMessage, T> mapping) {
    List<T> found = List.of();
    for (QueueName queue : List.copyOf(cursors.keySet())) {
      Cursor cursor = Objects.requireNonNull(cursors.get(queue));
      InboundFrame response = cursor.response;
      if (!cursor.paused && response != null && found.isEmpty()) {
        cursor.response = null;
        cursors.remove(queue);
        cursors.put(queue, cursor);
        found = messagesOf(queue, cursor, response, mapping);
      }
      if (!cursor.paused && !cursor.pulling && cursor.response == null) {
        pull(queue, cursor);
      }
    }
    return found;
  }

  private <T> List<T> messagesOf(
      QueueName queue, Cursor cursor, InboundFrame response, Function<FetchedMessage, T> mapping) {
    cursor.incarnation = StoreIdentity.incarnationOf(response);
    if (response.code() == ProtocolCodes.OFFSET_MOVED) {
      cursor.processed = Math.min(cursor.processed, response.number("nextBeginOffset"));
    }
    List<T> found = new ArrayList<>();
    for (StoredMessage message :
        response.code() == ProtocolCodes.SUCCESS
            ? StoredMessage.allOf(response.body())
            : List.<StoredMessage>of()) {
      cursor.next = message.offset();
      try {
        if (consumerGroupSpec.filterFor(queue.topic()).accepts(message)) {
          found.add(mapping.apply(new FetchedMessage(message, queue.broker())));
        }
      } catch (DriverException e) {
        if (found.isEmpty()) {
          throw new DriverException(
              e.driverErrorCode(),
              "%s. To skip it, seek past offset %s of %s"
                  .formatted(e.getMessage(), message.offset(), queue),
              e);
        }
        return found;
      }
    }
    cursor.next = response.number("nextBeginOffset");
    return found;
  }

  private void pull(QueueName queue, Cursor cursor) {
    ConsumerGroupSpec of = consumerGroupSpec;
    String incarnation = cursor.incarnation;
    cursor.pulling = true;
    CompletableFuture<Long> from =
        cursor.next == ConsumerGroupSpec.NO_OFFSET
            ? committedOffset(queue)
            : CompletableFuture.completedFuture(cursor.next);
    CompletableFuture<?> unused =
        from.thenCompose(offset ->
                connection.sendAsync(
                    queue.broker(),
                    of.pull(
                            queue,
                            Math.max(0, offset),
                            PopReceiver.MAX_BATCH_SIZE,
                            ConsumerGroupSpec.NO_OFFSET,
                            true)
                        .with(StoreIdentity.INCARNATION, incarnation),
                    ProtocolCodes.NOTHING_PULLED))
            .whenComplete((response, failure) -> {
              if (failure == null) {
                pulled(cursor, response);
              } else {
                failed(queue, failure);
                connection.wire().later(RETRY_BACKOFF, () -> pulled(cursor, null));
              }
            });
  }

  private void pulled(Cursor cursor, @Nullable InboundFrame response) {
    synchronized (lock) {
      failing &= response == null;
      cursor.pulling = false;
      cursor.response = response;
      lock.notifyAll();
    }
  }

  /** Logs only the first of consecutive failures. */
  private void failed(QueueName queue, Throwable failure) {
    synchronized (lock) {
      if (!failing && cursors.containsKey(queue)) {
        failing = true;
        log.warn(
            "{}",
            DriverErrors.of("Cannot pull messages of " + queue + " at the moment", failure)
                .getMessage());
      }
    }
  }

  /**
   * Sets the offset at which the next poll of a partition starts.
   *
   * @throws DriverException if the partition is not assigned to this reader, or the offset is out
   *     of range
   */
  public void seek(QueueName queue, long offset) {
    long min = offset(ProtocolCodes.MIN_OFFSET, queue);
    long max = offset(ProtocolCodes.MAX_OFFSET, queue);
    if (offset < min || offset > max) {
      throw new DriverException(
          DriverErrorCode.BAD_REQUEST,
          "the offset of %s must be from %s to %s, not %s".formatted(queue, min, max, offset));
    }
    synchronized (lock) {
      if (cursors.computeIfPresent(queue, (same, cursor) -> moved(cursor, offset)) == null) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            queue + " is not assigned to this consumer: assign it first");
      }
      lock.notifyAll();
    }
  }

  /**
   * Returns a new cursor at the offset. The response to a pull in flight goes to the old cursor and
   * is thereby dropped.
   */
  private static Cursor moved(Cursor previous, long offset) {
    Cursor cursor = new Cursor(offset);
    cursor.paused = previous.paused;
    cursor.processed = previous.processed;
    if (offset <= previous.next) {
      cursor.incarnation = previous.incarnation;
    }
    return cursor;
  }

  /** Pauses or resumes partitions. Polls skip paused partitions. */
  public void pause(Collection<QueueName> partitions, boolean paused) {
    synchronized (lock) {
      partitions.stream()
          .map(cursors::get)
          .filter(Objects::nonNull)
          .forEach(cursor -> cursor.paused = paused);
      lock.notifyAll();
    }
  }

  /**
   * Returns the {@link ProtocolCodes#MIN_OFFSET} or {@link ProtocolCodes#MAX_OFFSET} of a
   * partition.
   */
  public long offset(int code, QueueName queue) {
    return queryOffset(queue, consumerGroupSpec().request(code, queue));
  }

  /** Returns the offset of the first message stored at or after the given time. */
  public long offsetAt(QueueName queue, long timeMs) {
    return queryOffset(
        queue,
        consumerGroupSpec().request(ProtocolCodes.OFFSET_AT_TIME, queue).with("timestamp", timeMs));
  }

  private long queryOffset(QueueName queue, OutboundRequest request) {
    connection.partitions(queue.topic());
    return connection
        .call("cannot query the offset of " + queue, queue.broker(), request)
        .number("offset");
  }

  /** Returns the group's committed offset from the server, or -1 if there is none. */
  public long committed(QueueName queue) {
    connection.partitions(queue.topic());
    return connection.await(
        "cannot query the committed offset of " + queue, committedOffset(queue));
  }

  private CompletableFuture<Long> committedOffset(QueueName queue) {
    return connection
        .sendAsync(
            queue.broker(),
            consumerGroupSpec().request(ProtocolCodes.COMMITTED_OFFSET, queue),
            Set.of(ProtocolCodes.NOTHING_STORED))
        .thenApply(response ->
            response.code() == ProtocolCodes.SUCCESS
                ? response.number("offset")
                : ConsumerGroupSpec.NO_OFFSET);
  }

  /** Commits the offsets of all messages that polls have returned, and waits for the responses. */
  public void commitAll() {
    List<CompletableFuture<?>> responses = new ArrayList<>();
    synchronized (lock) {
      cursors.values().forEach(cursor -> cursor.processed = cursor.next);
      cursors.forEach((queue, cursor) -> responses.add(commit(queue, cursor)));
    }
    DriverException.forEach(
        responses, response -> connection.await("the offsets were not committed", response));
  }

  /**
   * Stops reading and commits the processed offsets. The messages of the last poll are redelivered
   * unless they were committed.
   */
  public void close() {
    List<CompletableFuture<?>> responses = new ArrayList<>();
    synchronized (lock) {
      cursors.forEach((queue, cursor) -> responses.add(commit(queue, cursor)));
      cursors.clear();
    }
    try {
      DriverException.forEach(
          responses, response -> connection.await("the last offsets were not committed", response));
    } catch (DriverException e) {
      log.warn("Messages will be redelivered: {}", e.getMessage());
    }
  }

  private void commitAsync(QueueName queue, Cursor cursor) {
    CompletableFuture<?> unused =
        commit(queue, cursor)
            .exceptionally(failure -> {
              log.warn(
                  "{}",
                  DriverErrors.of("Messages of " + queue + " may be redelivered", failure)
                      .getMessage());
              return null;
            });
  }

  private CompletableFuture<?> commit(QueueName queue, Cursor cursor) {
    return cursor.processed == ConsumerGroupSpec.NO_OFFSET
        ? CompletableFuture.completedFuture(true)
        : connection.sendAsync(
            queue.broker(),
            consumerGroupSpec
                .commit(queue, cursor.processed)
                .with(StoreIdentity.INCARNATION, cursor.incarnation),
            Set.of());
  }

  private ConsumerGroupSpec consumerGroupSpec() {
    synchronized (lock) {
      return consumerGroupSpec;
    }
  }
}
