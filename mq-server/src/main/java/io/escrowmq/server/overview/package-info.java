/**
 * Computes the operator's overview from the broker's services: the lag of groups and its causes,
 * conditions that need attention, and the metrics of the last few minutes.
 *
 * <p>Start at {@link io.escrowmq.server.overview.BrokerInspection}. This package does not depend on
 * HTTP.
 */
@NullMarked
package io.escrowmq.server.overview;

import org.jspecify.annotations.NullMarked;
