/**
 * In a cluster, one broker owns all sessions. Every server relays the bytes of its devices to that
 * broker unchanged, including TLS, after a proof of their origin. Start at {@link ConnectionRelay}.
 */
@NullMarked
package io.escrowmq.protocol.mqtt.relay;

import org.jspecify.annotations.NullMarked;
