package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.Filters;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.sending.Redelivery;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;

/** What pulls and pops are served from, and the rules for both. Thread-safe; may block. */
public record ReadSide(
    Storage storage,
    Background background,
    Gate gate,
    ReadChecks checks,
    Filters filters,
    OffsetTable offsets,
    Redelivery redelivery,
    Counters counters) {

  /** The number of queues that the group may read; refuses whoever may not. */
  int readQueues(String group, String topic) {
    gate.checkOpen();
    checks.ensure(group);
    checks.mayConsume(group, topic);
    checks.mayMove(group, topic);
    return checks.readable(topic).readQueues();
  }

  /**
   * The number of queues that a group may have messages of: 0 if there is no such group or topic.
   * What a group has it may give back, whatever it may read now.
   */
  int queuesToAnswerFor(String group, String topic) {
    gate.checkOpen();
    TopicConfig found = checks.groups().contains(group) ? checks.topics().find(topic) : null;
    return found == null ? 0 : Math.max(found.readQueues(), found.writeQueues());
  }

  /** The filter of a subscription; everything without one. */
  MessageFilter filter(String topic, Optional<Subscription> subscription) {
    return filters.of(
        subscription.orElseGet(
            () -> new Subscription(topic, Subscription.TAG, Subscription.ALL, 0)));
  }

  /** Attempts after the first before a message of the group goes to the dead letters. */
  int maxRetries(String group) {
    return checks.groups().maxRetries(group);
  }

  public void handedOut(String group, String topic, int messages, long bytes) {
    counters.flow.pulled(topic, group, messages, bytes);
    checks.throttle().took(group, messages);
  }

  public MessageLog log() {
    return storage.log();
  }

  public TimeSource time() {
    return background.time();
  }

  /** The monotonic clock, which nobody puts back. */
  long steadyMs() {
    return time().steadyMs();
  }
}
