/**
 * The wire format of remoting frames: the two header encodings, the limits that are checked before
 * any allocation, and the small JSON parser and writer that headers and bodies share. Start with
 * {@link io.escrowmq.protocol.remoting.wire.RemotingCommand}, then {@link
 * io.escrowmq.protocol.remoting.wire.FrameDecoder} and {@link
 * io.escrowmq.protocol.remoting.wire.FrameEncoder}; {@code docs/internals/formats/remoting.md}
 * shows the byte layout. This package does not depend on the broker.
 */
@NullMarked
package io.escrowmq.protocol.remoting.wire;

import org.jspecify.annotations.NullMarked;
