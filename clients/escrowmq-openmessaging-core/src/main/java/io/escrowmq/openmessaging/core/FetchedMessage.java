package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.StoredMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message received from the server.
 *
 * @param broker the broker's name; empty for the message of a check-back
 */
public record FetchedMessage(
    StoredMessage stored, String topic, String broker, int earlierAttempts) {

  FetchedMessage(StoredMessage stored, String broker) {
    this(stored, stored.topic(), broker, stored.earlierAttempts());
  }

  /** Converts a message that a listener of the light client received. */
  public static FetchedMessage of(Received message) {
    return new FetchedMessage(
        Wire.stored(message),
        message.topic(),
        Wire.broker(message).orElse(""),
        message.attempt() - 1);
  }

  /**
   * Returns the id that the producer assigned, or the server's id if the producer assigned none.
   */
  public String id() {
    return stored.id();
  }

  /**
   * Returns a copy of the body.
   *
   * @throws DriverException if the body cannot be decompressed
   */
  public byte[] body() {
    return DriverErrors.translated(
        "message " + id() + " cannot be read", stored::decompressWithAnyCodec);
  }

  /** Returns the value of a property, or null if it is not set. */
  public @Nullable String property(String name) {
    return stored.property(name).orElse(null);
  }

  /** Returns the partition that stores the message. */
  public QueueName partition() {
    return new QueueName(topic, broker, stored.queue());
  }

  /** Returns the address of the host that sent the message. */
  public String bornHost() {
    return stored.bornHost().getHostString();
  }
}
