package io.escrowmq.broker.pop;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.members.DeliveryTracker;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.offsets.StartOffsets;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;

/** The components and access checks that pull and POP requests share. Thread-safe; may block. */
public record ReadContext(
    BlockStorage storage,
    BrokerRuntime runtime,
    BrokerAdmissionControl admissionControl,
    ReadChecks checks,
    FilterCompiler filters,
    OffsetTable offsets,
    StartOffsets startOffsets,
    DeliveryTracker deliveries,
    RedeliveryService redelivery,
    BrokerCounters counters) {

  /**
   * Returns the number of queues that the group may read, or rejects a group that may not read the
   * topic.
   */
  int readQueues(String group, String topic) {
    admissionControl.checkOpen();
    checks.ensure(group);
    checks.requireConsumable(group, topic);
    checks.requireNotStreamInput(group, topic);
    return checks.readable(topic).readQueues();
  }

  /**
   * Returns the number of queues in which the group may have in-flight messages, or 0 if the group
   * or topic does not exist. A group may acknowledge or give back its in-flight messages regardless
   * of its current read permissions.
   */
  int settleableQueues(String group, String topic) {
    admissionControl.checkOpen();
    return checks.groups().contains(group) ? checks.topics().queueCount(topic) : 0;
  }

  /**
   * Returns the subscription's filter, or a filter that matches all messages if there is no
   * subscription.
   */
  MessageFilter filter(String topic, Optional<Subscription> subscription) {
    return filters.of(
        subscription.orElseGet(
            () -> new Subscription(topic, Subscription.TAG, Subscription.ALL, 0)));
  }

  /**
   * Returns the number of retries after the first attempt before a message of the group becomes a
   * dead letter.
   */
  int maxRetries(String group) {
    return checks.groups().maxRetries(group);
  }

  /**
   * Whether the group must not pass messages that were deleted unread. An SQL job waits for an
   * operator to accept the loss.
   */
  boolean stopsAtDeletedMessages(String group, String topic) {
    return checks.groups().isOfJob(group)
        && !MessageOrigin.isRetry(topic)
        && checks.topics().configured(topic).filter(TopicAttributes::isCompacted).isEmpty();
  }

  public boolean isPaused(String group) {
    return checks.groups().pauses().contains(group);
  }

  public void recordDelivery(String group, String topic, int messages, long bytes) {
    counters.flow.pulled(topic, group, messages, bytes);
    checks.throttle().recordConsumed(group, messages);
  }

  public MessageLog log() {
    return storage.log();
  }

  public TimeSource time() {
    return runtime.time();
  }

  /** Returns the time of the monotonic clock, which never goes backward. */
  long steadyMs() {
    return time().steadyMs();
  }
}
