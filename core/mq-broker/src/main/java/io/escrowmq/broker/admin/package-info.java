/**
 * The administration that is not part of the protocol SPI, and its permission checks. Start at
 * {@link BrokerAdmin}.
 *
 * <p>A new call for operators belongs to a service of {@code BrokerAdmin}, and its permission check
 * to {@code CheckedBrokerAdmin}. {@code EveryCallTest} fails for a call without a check.
 */
@NullMarked
package io.escrowmq.broker.admin;

import org.jspecify.annotations.NullMarked;
