/**
 * Quotas of users and topics. Operators change quotas through {@link QuotaAdmin}; the broker and
 * the protocols enforce them through {@code QuotaLimiter}.
 */
@NullMarked
package io.escrowmq.spi.protocol.quotas;

import org.jspecify.annotations.NullMarked;
