/**
 * The administration that is not part of the protocol SPI, and its permission checks. Start at
 * {@link BrokerAdmin}.
 */
@NullMarked
package io.escrowmq.broker.admin;

import org.jspecify.annotations.NullMarked;
