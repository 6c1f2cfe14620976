package io.escrowmq.server.overview;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A broker's metrics for the two seconds before a point in time. Unknown values are absent.
 *
 * @param inPerSecond the rate of accepted messages
 * @param outPerSecond the rate of messages delivered to consumers
 * @param acknowledgeP50Ms the median acknowledgment latency in milliseconds
 * @param acknowledgeP99Ms the 99th percentile of the acknowledgment latency in milliseconds
 * @param openTransactions the number of undecided transactions, excluding parked ones
 * @param usedBytes the size of the store; for a database, the size of its messages
 * @param freeBytes the free space on the disk
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record LivePoint(
    Instant at,
    double inPerSecond,
    double outPerSecond,
    @Nullable Double acknowledgeP50Ms,
    @Nullable Double acknowledgeP99Ms,
    @Nullable Long openTransactions,
    @Nullable Long usedBytes,
    @Nullable Long freeBytes) {}
