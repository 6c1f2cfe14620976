/**
 * What a driver for OpenMessaging 1.0.0-alpha has to do, as tests that know nothing but the API.
 * With {@code -Dopenmessaging.address=oms:...} they ask a running server, else they start one.
 */
@NullMarked
package io.escrowmq.openmessaging.kit;

import org.jspecify.annotations.NullMarked;
