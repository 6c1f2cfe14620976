package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.StoredMessage;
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
 * Reads partitions from offsets that the application may choose. Each poll returns messages of one partition, which count as processed when the application polls again. Thread-safe.
 */
public final class PartitionReader {

  private static final Logger log = LoggerFactory.getLogger(PartitionReader.class);

  private static final long COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(1);

  private final Connection connection;
  private final Object lock = new Object();

  /**
   * The cursors in round-robin order. This field and all below are guarded by the lock.
   */
  private final Map<QueueName, Cursor> cursors = new LinkedHashMap<>();

  private Group group;
  private long committedNanos = System.nanoTime();
  private boolean failing;

  /**
   * The read state of one partition.
   */
  private static final class Cursor {
    /**
     * The offset of the next message to return to the application.
     */
    private long next;

    /**
     * The offset to commit: the application has polled again since it received all earlier messages.
     */
    private long done = Group.NO_OFFSET;

    private boolean paused;
    private boolean pulling;
    private @Nullable Frame answer;

    Cursor(long next) {
      this.next = next;
    }
  }

  /**
   * Creates a reader without partitions. The caller still owns the connection.
   */
  public PartitionReader(Connection connection, String consumerId) {
    this.connection = connection;
    this.group = new Group(consumerId, Group.Manner.POLL, List.of());
  }

  /**
   * Joins the consumer group, and returns a task that leaves the group.
   * @param shares is notified of the partitions assigned to this consumer; must not block
   */
  public Runnable join(Map<String, Selection> topics, Wire.Shares shares) {
    List<io.escrowmq.light.internal.Selection> all =
        topics.entrySet().stream().map(it -> it.getValue().of(it.getKey())).toList();
    synchronized (lock) {
      group = new Group(group.name(), Group.Manner.POLL, all);
      // Discards prefetched messages, which may have been pulled with a different filter.
      cursors.replaceAll((queue, cursor) -> moved(cursor, cursor.next));
      return connection.wire().join(group, shares);
    }
  }

  /**
   * Of the partitions that match the predicate, reads exactly the given ones. Other partitions are unaffected. Does not block.
   */
  public void read(Predicate<QueueName> meant, Collection<QueueName> partitions) {
    synchronized (lock) {
      for (QueueName queue : List.copyOf(cursors.keySet())) {
        if (meant.test(queue) && !partitions.contains(queue)) {
          commitSoon(queue, Objects.requireNonNull(cursors.remove(queue)).done);
        }
      }
      partitions.forEach(queue -> cursors.putIfAbsent(queue, new Cursor(Group.NO_OFFSET)));
      lock.notifyAll();
    }
  }

  /**
   * Returns messages of one partition, or an empty list on timeout or interrupt.
   * @param mapping converts a message for the application. If a conversion fails, the preceding messages are returned. If there are none, this poll fails, and so does every poll of the partition until the application seeks past the message
   */
  public <T> List<T> poll(long timeoutMs, Function<Fetched, T> mapping) {
    long deadline =
        System.nanoTime()
            + TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMs, Receiver.LONGEST_WAIT_MS));
    synchronized (lock) {
      cursors.values().forEach(cursor -> cursor.done = cursor.next);
      if (System.nanoTime() - committedNanos >= COMMIT_NANOS) {
        committedNanos = System.nanoTime();
        cursors.forEach((queue, cursor) -> commitSoon(queue, cursor.done));
      }
      try {
        List<T> found = take(mapping);
        for (long left = deadline - System.nanoTime();
            found.isEmpty() && left > 0;
            left = deadline - System.nanoTime()) {
          if (cursors.values().stream()
              .allMatch(cursor -> cursor.paused || cursor.answer == null)) {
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

  private <T> List<T> take(Function<Fetched, T> mapping) {
    List<T> found = List.of();
    for (QueueName queue : List.copyOf(cursors.keySet())) {
      Cursor cursor = Objects.requireNonNull(cursors.get(queue));
      Frame answer = cursor.answer;
      if (!cursor.paused && answer != null && found.isEmpty()) {
        cursor.answer = null;
        cursors.remove(queue);
        cursors.put(queue, cursor);
        found = messagesOf(queue, cursor, answer, mapping);
      }
      if (!cursor.paused && !cursor.pulling && cursor.answer == null) {
        pull(queue, cursor);
      }
    }
    return found;
  }

  private <T> List<T> messagesOf(
      QueueName queue, Cursor cursor, Frame answer, Function<Fetched, T> mapping) {
    List<T> found = new ArrayList<>();
    for (StoredMessage message :
        answer.code() == Codes.SUCCESS
            ? StoredMessage.allOf(answer.body())
            : List.<StoredMessage>of()) {
      cursor.next = message.offset();
      try {
        if (group.selection(queue.topic()).takes(message)) {
          found.add(mapping.apply(new Fetched(message, queue.broker())));
        }
      } catch (DriverException e) {
        if (found.isEmpty()) {
          throw new DriverException(
              e.problem(),
              "%s. To skip it, seek past offset %s of %s"
                  .formatted(e.getMessage(), message.offset(), queue),
              e);
        }
        return found;
      }
    }
    cursor.next = answer.number("nextBeginOffset");
    return found;
  }

  private void pull(QueueName queue, Cursor cursor) {
    Group of = group;
    cursor.pulling = true;
    CompletableFuture<Long> from =
        cursor.next == Group.NO_OFFSET
            ? committedOffset(queue)
            : CompletableFuture.completedFuture(cursor.next);
    CompletableFuture<?> unused =
        from.thenCompose(offset ->
                connection.start(
                    queue.broker(),
                    of.pull(queue, Math.max(0, offset), Receiver.MOST_AT_ONCE, Group.NO_OFFSET),
                    Codes.NOTHING_PULLED))
            .whenComplete((answer, failure) -> {
              if (failure == null) {
                pulled(cursor, answer);
              } else {
                failed(queue, failure);
                connection.wire().later(FAILURE_PAUSE, () -> pulled(cursor, null));
              }
            });
  }

  private void pulled(Cursor cursor, @Nullable Frame answer) {
    synchronized (lock) {
      failing &= answer == null;
      cursor.pulling = false;
      cursor.answer = answer;
      lock.notifyAll();
    }
  }

  /**
   * Logs only the first of consecutive failures.
   */
  private void failed(QueueName queue, Throwable failure) {
    synchronized (lock) {
      if (!failing && cursors.containsKey(queue)) {
        failing = true;
        log.warn("{}", Faults.of("Cannot pull messages of " + queue + " at the moment", failure).getMessage());
      }
    }
  }

  /**
   * Sets the offset at which the next poll of a partition starts.
   * @throws DriverException if the partition is not assigned to this reader, or the offset is out of range
   */
  public void seek(QueueName queue, long offset) {
    long min = offset(Codes.MIN_OFFSET, queue);
    long max = offset(Codes.MAX_OFFSET, queue);
    if (offset < min || offset > max) {
      throw new DriverException(
          Problem.BAD_REQUEST,
          "%s has the offsets %s to %s, not %s".formatted(queue, min, max, offset));
    }
    synchronized (lock) {
      if (cursors.computeIfPresent(queue, (same, cursor) -> moved(cursor, offset)) == null) {
        throw new DriverException(
            Problem.BAD_REQUEST, queue + " is not assigned to this consumer: assign it first");
      }
      lock.notifyAll();
    }
  }

  /**
   * Returns a new cursor at the offset. The response to a pull in flight goes to the old cursor and is thereby dropped.
   */
  private static Cursor moved(Cursor former, long offset) {
    Cursor cursor = new Cursor(offset);
    cursor.paused = former.paused;
    cursor.done = former.done;
    return cursor;
  }

  /**
   * Pauses or resumes partitions. Polls skip paused partitions.
   */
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
   * Returns the {@link Codes#MIN_OFFSET} or {@link Codes#MAX_OFFSET} of a partition.
   */
  public long offset(int code, QueueName queue) {
    return ask(queue, group().about(code, queue));
  }

  /**
   * Returns the offset of the first message stored at or after the given time.
   */
  public long offsetAt(QueueName queue, long timeMs) {
    return ask(queue, group().about(Codes.OFFSET_AT_TIME, queue).with("timestamp", timeMs));
  }

  private long ask(QueueName queue, Request request) {
    connection.partitions(queue.topic());
    return connection.call("cannot query the offset of " + queue, queue.broker(), request).number("offset");
  }

  /**
   * Returns the group's committed offset from the server, or -1 if there is none.
   */
  public long committed(QueueName queue) {
    connection.partitions(queue.topic());
    return connection.await("cannot query the committed offset of " + queue, committedOffset(queue));
  }

  private CompletableFuture<Long> committedOffset(QueueName queue) {
    return connection
        .start(
            queue.broker(),
            group().about(Codes.COMMITTED_OFFSET, queue),
            Set.of(Codes.NOTHING_STORED))
        .thenApply(
            answer -> answer.code() == Codes.SUCCESS ? answer.number("offset") : Group.NO_OFFSET);
  }

  /**
   * Commits the offsets of all messages that polls have returned, and waits for the responses.
   */
  public void commitAll() {
    List<CompletableFuture<?>> answers = new ArrayList<>();
    synchronized (lock) {
      cursors.values().forEach(cursor -> cursor.done = cursor.next);
      cursors.forEach((queue, cursor) -> answers.add(commit(queue, cursor.done)));
    }
    DriverException.forEach(
        answers, answer -> connection.await("the offsets were not committed", answer));
  }

  /**
   * Stops reading and commits the processed offsets. The messages of the last poll are redelivered unless they were committed.
   */
  public void close() {
    List<CompletableFuture<?>> answers = new ArrayList<>();
    synchronized (lock) {
      cursors.forEach((queue, cursor) -> answers.add(commit(queue, cursor.done)));
      cursors.clear();
    }
    try {
      DriverException.forEach(
          answers, answer -> connection.await("the last offsets were not committed", answer));
    } catch (DriverException e) {
      log.warn("Messages will be redelivered: {}", e.getMessage());
    }
  }

  private void commitSoon(QueueName queue, long offset) {
    CompletableFuture<?> unused =
        commit(queue, offset)
            .exceptionally(failure -> {
              log.warn(
                  "{}",
                  Faults.of("Messages of " + queue + " may be redelivered", failure).getMessage());
              return null;
            });
  }

  private CompletableFuture<?> commit(QueueName queue, long offset) {
    return offset == Group.NO_OFFSET
        ? CompletableFuture.completedFuture(true)
        : connection.start(queue.broker(), group.commit(queue, offset), Set.of());
  }

  private Group group() {
    synchronized (lock) {
      return group;
    }
  }
}
