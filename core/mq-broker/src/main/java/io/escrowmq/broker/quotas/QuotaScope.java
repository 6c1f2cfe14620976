package io.escrowmq.broker.quotas;

import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import org.jspecify.annotations.Nullable;

/**
 * Selects the quotas that apply to a request: those of one user, or those of the request's topic.
 *
 * @param user empty for the quotas of topics
 */
record QuotaScope(RateQuotas inbound, RateQuotas outbound, String user, TopicManager topics) {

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
