/**
 * Tests of the driver for OpenMessaging 2.2.1-pubsub, through the API. Topics are created and
 * changed through the server's REST API.
 */
@NullMarked
package io.escrowmq.openmessaging.kit;

import org.jspecify.annotations.NullMarked;
