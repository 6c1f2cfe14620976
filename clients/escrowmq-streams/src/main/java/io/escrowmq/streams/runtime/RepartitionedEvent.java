package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import java.time.Instant;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * An event in transit to the partition of its key.
 *
 * @param value the value, or null if the event is still serialized
 * @param bytes the serialized value, or null if the event was passed in memory
 * @param arrivedMs the arrival time, by the clock of the broker from which the event was read
 */
@SuppressWarnings("ArrayRecordComponent")
record RepartitionedEvent(
    StateKey key,
    @Nullable Object value,
    byte @Nullable [] bytes,
    long timeMs,
    long arrivedMs,
    Origin origin) {

  /**
   * The message or timer that caused an event.
   *
   * @param task the task that read the message or fired the timer
   * @param number the message's offset, or the timer's due time
   */
  record Origin(TaskName task, String broker, long number) {
    @Override
    public String toString() {
      return task.isPartition()
          ? "a timer of partition %s, due at %s"
              .formatted(task.number(), Instant.ofEpochMilli(number))
          : "offset %s of topic %s, queue %s on %s"
              .formatted(number, task.topic(), task.number(), broker);
    }
  }

  Object value(CompiledTopology.Repartition step) {
    return value != null ? value : step.codec().decode(requireNonNull(bytes));
  }

  byte[] bytes(CompiledTopology.Repartition step) {
    return bytes != null ? bytes : step.codec().encode(requireNonNull(value));
  }

  /**
   * Encodes the event as the body of a message in the step's queue. The message itself carries the
   * event time.
   */
  byte[] body(CompiledTopology.Repartition step) {
    byte[] encoded = bytes(step);
    return new ByteWriter(encoded.length + key.bytes().length + 64)
        .bytes(key.bytes())
        .text(origin.task().topic())
        .number(origin.task().number())
        .text(origin.broker())
        .number(origin.number())
        .raw(encoded)
        .toArray();
  }

  static RepartitionedEvent of(ReadEvents.Event event, long arrivedMs) {
    ByteReader in = new ByteReader(event.body());
    StateKey key = new StateKey(in.bytes());
    Origin origin = new Origin(new TaskName(in.text(), in.count()), in.text(), in.number());
    return new RepartitionedEvent(key, null, in.rest(), event.bornMs(), arrivedMs, origin);
  }

  /** Returns the route from which a resent dead letter recovers its step, key and event time. */
  String route(CompiledTopology.Repartition step) {
    return step.name() + ":" + timeMs + ":" + Base64.getUrlEncoder().encodeToString(key.bytes());
  }
}
