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
 */
@SuppressWarnings("ArrayRecordComponent")
record RepartitionedEvent(
    StateKey key,
    @Nullable Object value,
    byte @Nullable [] bytes,
    long timeMs,
    ArrivalPosition arrival,
    Origin origin) {
  /**
   * The first number of an encoded event that includes its {@link ArrivalPosition}. An event
   * without one begins with the length of its key, which is never negative.
   */
  private static final int STAMPED = -1;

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
   * Encodes the event as the body of a message in the step's queue. The event time is not in the
   * body; it becomes the message's send time.
   */
  byte[] body(CompiledTopology.Repartition step, boolean stamped) {
    byte[] encoded = bytes(step);
    ByteWriter out = new ByteWriter(encoded.length + key.bytes().length + 96);
    if (stamped) {
      out.number(STAMPED).number(arrival.stamp()).number(arrival.sender());
    }
    return out.bytes(key.bytes())
        .text(origin.task().topic())
        .number(origin.task().number())
        .text(origin.broker())
        .number(origin.number())
        .raw(encoded)
        .toArray();
  }

  /**
   * Decodes a message from a repartition queue. {@code defaultStamp} is used if the body includes
   * no {@link ArrivalPosition}.
   */
  static RepartitionedEvent of(ReadEvents.Event event, long defaultStamp) {
    ByteReader in = new ByteReader(event.body());
    int length = in.between(STAMPED, Integer.MAX_VALUE);
    ArrivalPosition arrival =
        length == STAMPED
            ? new ArrivalPosition(in.number(), in.number())
            : new ArrivalPosition(defaultStamp, 0);
    StateKey key = new StateKey(length == STAMPED ? in.bytes() : in.raw(length));
    Origin origin = new Origin(new TaskName(in.text(), in.count()), in.text(), in.number());
    return new RepartitionedEvent(key, null, in.rest(), event.bornMs(), arrival, origin);
  }

  /**
   * Returns {@code step:timeMs:base64Key}. A dead letter stores this string so that, when resent,
   * it re-enters the same step with the same key and event time.
   */
  String route(CompiledTopology.Repartition step) {
    return route(step.name(), timeMs, key);
  }

  static String route(String step, long timeMs, StateKey key) {
    return step + ":" + timeMs + ":" + Base64.getUrlEncoder().encodeToString(key.bytes());
  }
}
