package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.function.BiPredicate;

/** What is asked of everybody who wants messages. Thread-safe. */
public record ReadChecks(
    GroupTable groups,
    Topics topics,
    Throttle throttle,
    BiPredicate<String, String> readsAsStream) {

  /** Creates the group if it is missing and that is allowed; may block. */
  public void ensure(String group) {
    groups.ensure(group, topics);
  }

  /** The topic, if it exists and may be read; else a refusal. */
  public TopicConfig readable(String name) {
    TopicConfig topic = topics.require(name);
    if (!topic.readable()) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + topic.name() + " may not be read",
          "Give it the read permission.");
    }
    return topic;
  }

  /** Refuses a group that was switched off, or that may not read the topic. */
  public void mayConsume(String group, String topic) {
    GroupConfig config = groups.stored(group);
    if (config != null && !config.consumes()) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "group " + group + " may not consume",
          "An operator switched it off; switch it on again (mqadmin updateSubGroup -s true).");
    }
    if (groups.bans().forbid(group, topic)) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "group " + group + " may not read topic " + topic,
          "An operator forbade it; the same request (353) allows it again.");
    }
  }

  /** Refuses to move a group in a topic where its offsets only show where an application is. */
  public void mayMove(String group, String topic) {
    if (readsAsStream.test(group, topic)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "group %s is a stream application, which reads topic %s itself".formatted(group, topic),
          "Consume with another group.");
    }
  }
}
