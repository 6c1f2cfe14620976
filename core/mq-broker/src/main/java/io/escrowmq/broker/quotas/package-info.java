/**
 * Stores and enforces the quotas of users and topics. Start at {@link QuotaManager}; {@link
 * RateQuota} decides which request is delayed or refused. Every broker call that moves messages
 * needs a wrapper here, which counts the messages against the quotas.
 */
@NullMarked
package io.escrowmq.broker.quotas;

import org.jspecify.annotations.NullMarked;
