package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.StoredMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message as the server gave it.
 *
 * @param broker its name; empty if the server only asks about the message
 */
public record Fetched(StoredMessage stored, String topic, String broker, int earlierAttempts) {

  Fetched(StoredMessage stored, String broker) {
    this(stored, stored.topic(), broker, stored.earlierAttempts());
  }

  /** What a listener of the light client got. */
  public static Fetched of(Received message) {
    return new Fetched(
        Wire.stored(message),
        message.topic(),
        Wire.broker(message).orElse(""),
        message.attempt() - 1);
  }

  /** The producer's id of it; the server's if the producer gave none. */
  public String id() {
    return stored.id();
  }

  /**
   * A copy of its body.
   *
   * @throws DriverException if it cannot be unpacked
   */
  public byte[] body() {
    return Faults.translated("message " + id() + " cannot be read", stored::unpackedByAnyMeans);
  }

  /** Null if there is none. */
  public @Nullable String property(String name) {
    return stored.property(name).orElse(null);
  }

  /** Where it is. */
  public QueueName partition() {
    return new QueueName(topic, broker, stored.queue());
  }

  /** The address that it was sent from. */
  public String bornHost() {
    return stored.bornHost().getHostString();
  }
}
