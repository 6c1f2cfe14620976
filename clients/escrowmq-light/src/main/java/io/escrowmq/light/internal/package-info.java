/**
 * The bytes and words of the remoting protocol, without connections or threads: begin at {@link
 * io.escrowmq.light.internal.Frames}. Public only for EscrowMQ's own libraries of the same version;
 * applications must not use it, because it may change with any release.
 */
@NullMarked
package io.escrowmq.light.internal;

import org.jspecify.annotations.NullMarked;
