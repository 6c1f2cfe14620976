/**
 * Permission-checking wrappers around the broker's services. Each wrapper implements the same
 * interface for one caller, and first checks the caller's permission on the affected resource. The
 * permission that a call requires is defined only here, so that all protocols enforce the same
 * rules.
 *
 * <p>Start at {@link io.escrowmq.spi.protocol.access.CheckedBroker}. Each new call of the SPI needs
 * its check in this package.
 */
@NullMarked
package io.escrowmq.spi.protocol.access;

import org.jspecify.annotations.NullMarked;
