package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;

/**
 * A message that has passed {@link MessageAdmission}. The request's body is valid only during the
 * send call, so the message must be encoded before that call returns.
 *
 * @param scan the properties that the broker interprets
 * @param uniqueKey the sender's unique key, or a generated one
 * @param propertiesText the properties to store, including those that the broker adds
 * @param deliverAtMs the delivery time, or {@link DeliveryTimes#NOW}
 */
public record AdmittedMessage(
    SendRequest request,
    QueueId queue,
    PropertyScan scan,
    String uniqueKey,
    String propertiesText,
    long deliverAtMs,
    SendRequestEncoder encoder) {

  public boolean isDelayed() {
    return deliverAtMs != DeliveryTimes.NOW;
  }

  /** Sets a property of the broker, unless the properties would then exceed their limit. */
  public AdmittedMessage withPropertyIfFits(String name, String value) {
    String text = MessageProperties.set(propertiesText, name, value);
    return PropertyTrimmer.fits(text)
        ? new AdmittedMessage(request, queue, scan, uniqueKey, text, deliverAtMs, encoder)
        : this;
  }

  /** Encodes the message as a non-transactional message. Each call copies the body. */
  public Message encode() {
    return encoder.encodePlain(request, queue, propertiesText);
  }

  /** Encodes the message and returns the append, or the hold if the message is delayed. */
  public MessageWrite toWrite() {
    return MessageWrite.of(encode(), queue, uniqueKey, deliverAtMs);
  }

  /**
   * An encoded message and the mutation that stores it. The caller writes the mutation, and may add
   * its own table rows to the same batch.
   */
  public record MessageWrite(Message message, Mutation mutation) {

    /** Returns the append of an admitted message, or its hold if it has a delivery time. */
    public static MessageWrite of(
        Message message, QueueId queue, String uniqueKey, long deliverAtMs) {
      if (deliverAtMs == DeliveryTimes.NOW) {
        return new MessageWrite(message, new Mutation.Append(queue, message));
      }
      HoldId id = IdGenerator.ofDelayed(queue.topic(), uniqueKey, deliverAtMs, 0);
      return new MessageWrite(
          message, new Mutation.Hold(id, queue, message, HoldKind.DELAY, deliverAtMs, Bytes.EMPTY));
    }

    /** Counts the message . Call this after the batch was applied. */
    public void onStored(BrokerCounters counters) {
      counters.sent(message.topic(), 1, message.size());
      if (mutation instanceof Mutation.Hold) {
        counters.heldDelayed.increment();
      }
    }
  }
}
