package io.escrowmq.spi.protocol.quotas;

import io.escrowmq.spi.storage.Internal;

/**
 * The use of one limit on one broker. The totals begin again after ten minutes without traffic.
 *
 * @param entity a specific user or topic, never the default entity
 * @param limit the limit in force, which may be inherited
 * @param current the amount per second during the last 10 to 20 seconds, or the open connections
 * @param total the messages or bytes that were counted; 0 for connections
 * @param delayed the number of times that this limit delayed a request or a delivery
 * @param refused the number of requests that this limit refused
 */
@Internal
public record QuotaUsage(
    QuotaEntity entity,
    QuotaKind kind,
    long limit,
    long current,
    long total,
    long delayed,
    long refused) {}
