package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.MessageProperties;

/**
 * The path by which a message reaches the broker. {@link MessageAdmission} applies the same rules
 * to every origin, except for the differences that are declared here.
 */
public enum SendOrigin {
  /** A single send of a producer. Only this origin can send half messages and retries. */
  CLIENT,
  /** A one-way send that this shard forwards to the shard of its compaction key. */
  FORWARDED,
  /** One message of a producer's batch. */
  BATCH,
  /** A send with an idempotency key. */
  KEYED,
  /** One message of a multi-message transaction. */
  TRANSACTION,
  /** An MQTT or CoAP publish. */
  DEVICE,
  /** A row of an application's outbox table. */
  OUTBOX,
  /**
   * A message that a link copies from another site. The message was visible there, so its delay and
   * transaction properties are ignored.
   */
  LINK,

  /** An output record of a stream application. */
  STREAM,
  /**
   * A message of the saga engine. The message is never rejected, because a running saga must not
   * stall. Its topic was checked when the saga started.
   */
  SAGA;

  /** Rejects a retry or dead-letter topic, unless this origin may send to such topics. */
  void checkTopic(String topic) {
    if (TopicNames.isPopRetry(topic)) {
      throw BrokerExceptions.illegalMessage(
          "the topic " + topic + " takes only resent dead letters", "Use an application topic.");
    }
    if (this == CLIENT || !MessageOrigin.isRetryOrDeadLetter(topic)) {
      return;
    }
    throw switch (this) {
      case BATCH ->
          illegalBatch("a batch cannot be sent to the retry or dead-letter topic " + topic);
      case KEYED -> keyNotAllowed("a message for the retry or dead-letter topic " + topic);
      case TRANSACTION ->
          BrokerExceptions.invalidParameter(
              "a transaction cannot add messages to the retry or dead-letter topic " + topic,
              "Send to the original topic.");
      case CLIENT, FORWARDED, DEVICE, OUTBOX, LINK, STREAM, SAGA ->
          BrokerExceptions.illegalMessage(
              "the topic " + topic + " belongs to a consumer group", "Use an application topic.");
    };
  }

  /** Whether the sender could have sent the message to any shard. */
  boolean choosesShard() {
    return this == CLIENT || this == BATCH || this == KEYED;
  }

  /**
   * Scans a request's properties. A committed half message that a consumer forwards with all its
   * properties counts as a plain message, except in a transaction or an outbox.
   */
  PropertyScan scan(SendRequest request) {
    return this == TRANSACTION || this == OUTBOX
        ? new PropertyScan(request.propertiesText())
        : PropertyScan.sentBy(request.producerGroup(), request.propertiesText());
  }

  /**
   * Returns the error for a kind of message that this origin does not support: a half message or,
   * for some origins, a delayed message.
   */
  public BrokerException unsupportedKind() {
    return switch (this) {
      case BATCH -> illegalBatch("a message in a batch can be neither delayed nor transactional");
      case KEYED -> keyNotAllowed("a half message");
      case TRANSACTION ->
          BrokerExceptions.invalidParameter(
              "a message with TRAN_MSG=true is a transaction of its own and cannot be added"
                  + " to a multi-message transaction",
              "Add the message without that property.");
      case FORWARDED ->
          BrokerExceptions.illegalMessage(
              "a half message cannot be forwarded to the broker of its key",
              "Send the message to that broker.");
      case DEVICE ->
          BrokerExceptions.illegalMessage(
              "a device's message cannot be transactional, and cannot be both retained and"
                  + " delayed",
              "Send the message without a transaction, and either without a delay or"
                  + " without retaining it.");
      case CLIENT, OUTBOX, LINK, STREAM, SAGA ->
          BrokerExceptions.illegalMessage(
              "a message of an outbox cannot be a half message",
              "Remove the property " + MessageProperties.TRANSACTION + ".");
    };
  }

  static BrokerException illegalBatch(String what) {
    return BrokerExceptions.illegalMessage(
        what, "Split the batch, or send its messages one by one.");
  }

  private static BrokerException keyNotAllowed(String what) {
    return BrokerExceptions.invalidParameter(
        what + " cannot have an idempotency key", "Send the message without an idempotency key.");
  }
}
