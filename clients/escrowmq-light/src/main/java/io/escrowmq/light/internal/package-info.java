/**
 * The codecs and constants of the remoting protocol, and the queues and limiters that need no
 * connection. Start at {@link io.escrowmq.light.internal.ClientFrameCodec}. Public only for
 * EscrowMQ's own libraries of the same version; applications must not use this package, which may
 * change in any release.
 */
@NullMarked
package io.escrowmq.light.internal;

import org.jspecify.annotations.NullMarked;
