package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.protocol.devices.DeviceSessions;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The broker as protocols for devices use it. Thread-safe. Stages fail with a {@link
 * BrokerException}.
 *
 * <p>One read serves the subscribers of many users, so only publishing asks for a right here.
 * Whoever hands a message to a device asks {@code PathRights} first.
 */
public interface DeviceServices {

  /** The usual services, with all queues whatever names the broker has; for nobody yet. */
  BrokerServices broker();

  /**
   * Stores a message and changes rows, all or nothing. Never blocks. The caller needs {@code Pub}
   * on the message's path. Without an ordering key, the path chooses the queue.
   *
   * @return false if a precondition among the rows failed
   */
  CompletionStage<Boolean> publish(Caller caller, DeviceSend send);

  /** The same without rows, and once for each key: see {@link SendServices#sendOnce}. */
  CompletionStage<SendServices.SentOnce> publishOnce(
      Caller caller, SendRequest request, SendServices.SendKey key);

  /**
   * Gives messages back to their group at once. No right is asked: the member that popped them may
   * have lost its own since. Never blocks.
   */
  default CompletionStage<List<Delivery.Outcome>> giveBack(
      String consumerGroup, List<Delivery> deliveries) {
    return broker().consuming().popping().leases().hold(consumerGroup, deliveries, 0);
  }

  /** Queues, without a group. */
  DeviceLog log();

  /** False while a topic lacks the read permission: devices get nothing of it. From memory. */
  boolean isReadable(String topic);

  /** The protocol's own state. */
  DeviceRows rows();

  /** The last retained message of each path. */
  RetainedMessages retained();

  /** Shows sessions to operators, until the registration is closed. */
  Registration show(DeviceSessions sessions);
}
