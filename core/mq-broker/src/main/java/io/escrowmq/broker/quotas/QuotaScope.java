package io.escrowmq.broker.quotas;

import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import org.jspecify.annotations.Nullable;

/**
 * Selects the quotas that apply to a request: those of one user, or those of the request's topic.
 */
final class QuotaScope {

  private final RateQuotas inbound;
  private final RateQuotas outbound;
  private final String user;
  private final TopicManager topics;

  /**
   * Creates an instance.
   *
   * @param user empty for the quotas of topics
   */
  QuotaScope(RateQuotas inbound, RateQuotas outbound, String user, TopicManager topics) {
    this.inbound = inbound;
    this.outbound = outbound;
    this.user = user;
    this.topics = topics;
  }

  RateQuotas inbound() {
    return inbound;
  }

  RateQuotas outbound() {
    return outbound;
  }

  TopicManager topics() {
    return topics;
  }

  /**
   * Returns the quota for a send, or null if none applies. Retry and dead-letter topics are exempt,
   * because a message for them is a consumer's negative acknowledgement. The saga topic is exempt,
   * because it receives the decisions of saga steps.
   */
  @Nullable RateQuota ofSend(String topic) {
    RateQuota quota = inbound.find(user.isEmpty() ? topic : user);
    return quota == null || MessageOrigin.isRetryOrDeadLetter(topic) || topics.isSagaTopic(topic)
        ? null
        : quota;
  }

  /** Returns the quota for a read, or null. */
  @Nullable RateQuota ofRead(String topic) {
    return outbound.find(user.isEmpty() ? topic : user);
  }
}
