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
 * An event on its way to the partition of its key.
 *
 * @param value null if it is still bytes
 * @param bytes null if it came in memory
 * @param arrivedMs by the clock of the broker that it was read from
 */
@SuppressWarnings("ArrayRecordComponent")
record Handed(
    Key key,
    @Nullable Object value,
    byte @Nullable [] bytes,
    long timeMs,
    long arrivedMs,
    Origin origin) {

  /**
   * What an event follows from.
   *
   * @param task that read the message, or had the timer
   * @param number the message's offset, or when the timer was due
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

  Object value(Program.HandOver step) {
    return value != null ? value : step.codec().decode(requireNonNull(bytes));
  }

  byte[] bytes(Program.HandOver step) {
    return bytes != null ? bytes : step.codec().encode(requireNonNull(value));
  }

  /** As the body of a message in the step's queue; that has the time. */
  byte[] body(Program.HandOver step) {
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

  static Handed of(ReadEvents.Event event, long arrivedMs) {
    ByteReader in = new ByteReader(event.body());
    Key key = new Key(in.bytes());
    Origin origin = new Origin(new TaskName(in.text(), in.count()), in.text(), in.number());
    return new Handed(key, null, in.rest(), event.bornMs(), arrivedMs, origin);
  }

  /** By this a dead letter finds its step, key and time again. */
  String route(Program.HandOver step) {
    return step.name() + ":" + timeMs + ":" + Base64.getUrlEncoder().encodeToString(key.bytes());
  }
}
