/**
 * What a driver for OpenMessaging 2.2.1-pubsub has to do, as tests that know nothing but the API.
 * An operator, who creates topics and changes them, has the server's REST API.
 */
@NullMarked
package io.escrowmq.openmessaging.kit;

import org.jspecify.annotations.NullMarked;
