/**
 * Stores and enforces the quotas of users and topics. Start at {@link QuotaManager}; {@link
 * RateQuota} decides which request is delayed or refused.
 */
@NullMarked
package io.escrowmq.broker.quotas;

import org.jspecify.annotations.NullMarked;
