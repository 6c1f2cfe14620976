/**
 * In a cluster one broker has all sessions. Every server passes its devices' bytes on to that one
 * as they are, TLS included, after a proof of where they come from. Start at {@code Relay}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt.relay;

import org.jspecify.annotations.NullMarked;
