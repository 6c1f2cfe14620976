/**
 * Tests of the driver for OpenMessaging 1.0.0-alpha, through the API. With {@code
 * -Dopenmessaging.address=oms:...} they use a running server; otherwise they start one.
 */
@NullMarked
package io.escrowmq.openmessaging.kit;

import org.jspecify.annotations.NullMarked;
