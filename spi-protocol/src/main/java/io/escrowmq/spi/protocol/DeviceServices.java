package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceGroups;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.devices.DeviceProblems;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.protocol.devices.DeviceSessions;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The broker services for device protocols. Thread-safe. Stages fail with a {@link
 * BrokerException}.
 *
 * <p>One read serves the subscribers of many users, so only publishing checks permissions here. A
 * protocol must check {@code PathRights} before delivering a message to a device.
 */
public interface DeviceServices {

  /**
   * Returns the general broker services without permission checks. If the broker has several broker
   * names, these services cover the queues of all names.
   */
  BrokerServices broker();

  /**
   * Stores a message and changes rows atomically. Never blocks. The caller needs {@code Pub} on the
   * message's path. Without an ordering key, the path determines the queue.
   *
   * @return false if a precondition among the rows failed
   */
  CompletionStage<Boolean> publish(Caller caller, DeviceSend send);

  /**
   * Like {@link #publish}, but changes no table rows, and stores the message only once per key; see
   * {@link SendServices#sendOnce}.
   */
  CompletionStage<SendServices.SentOnce> publishOnce(
      Caller caller, SendRequest request, SendServices.SendKey key);

  /**
   * Returns messages to their group for immediate redelivery. Checks no permission, because the
   * member that popped the messages may have lost its permission since. Never blocks.
   */
  default CompletionStage<List<Delivery.Outcome>> giveBack(
      String consumerGroup, List<Delivery> deliveries) {
    return broker().consuming().popping().leases().hold(consumerGroup, deliveries, 0);
  }

  /**
   * Returns the broker's services for a member of a shared subscription. A member needs permission
   * only on the paths that its filter matches, not on the whole topic. The returned services
   * therefore check no permission, and the protocol must call {@code PathRights.requireToShare}
   * instead.
   *
   * <p>The default implementation does check the member's permissions on topics.
   */
  default BrokerServices forGroupMember(Caller member) {
    return broker().as(member);
  }

  /** Direct access to queues, without a consumer group. */
  DeviceLog log();

  /**
   * Whether the topic's configuration allows reading ({@code TopicConfig.READ}); otherwise devices
   * receive none of its messages. Served from memory.
   */
  boolean isReadable(String topic);

  /** Returns the tables in which the protocol stores its own state. */
  DeviceRows rows();

  /** The last retained message of each path. */
  RetainedMessages retained();

  /** Lists a protocol's sessions in the admin API until the returned registration is closed. */
  Registration show(DeviceSessions sessions);

  /** Returns the registry through which a protocol without sessions reports its problems. */
  default DeviceProblems problems() {
    return _ -> () -> {};
  }

  /** Returns the consumer groups of shared subscriptions. */
  default DeviceGroups groups() {
    return (_, _) -> true;
  }

  /**
   * Stores a message that the server itself has produced, and creates its topic if necessary.
   * Checks no permission. Never blocks.
   */
  default CompletionStage<Boolean> publishEvent(SendRequest request) {
    return publish(Caller.NOBODY, new DeviceSend(request, false, List.of()));
  }

  /** Returns the recorder for the spans of deliveries that bypass consumer groups. */
  default SpanRecorder spans() {
    return SpanRecorder.NONE;
  }

  /** Returns the buffer that batches the messages of many devices into one write to the store. */
  default WriteBuffer writeBuffer() {
    return this::publish;
  }

  /** Collects messages, so that several share one sync of the store. Thread-safe; never blocks. */
  interface WriteBuffer {
    /**
     * Like {@link DeviceServices#publish}, but the message may wait until {@link #flush}, which the
     * caller must call soon. No later publish overtakes a waiting message. Messages that share a
     * write fail together.
     */
    CompletionStage<Boolean> publish(Caller caller, DeviceSend send);

    /** Starts to write the buffered messages. */
    default void flush() {}

    /** Like {@link #publish}, but the message does not wait. */
    default CompletionStage<Boolean> publishNow(Caller caller, DeviceSend send) {
      CompletionStage<Boolean> stored = publish(caller, send);
      flush();
      return stored;
    }

    /**
     * Returns a view of this buffer for one connection, which publishes one message at a time. Once
     * the broker refuses a waiting message of the view for a temporary reason, the view refuses all
     * later messages, so that none overtakes the refused one. The connection must then close.
     */
    default WriteBuffer forConnection() {
      return this;
    }
  }
}
