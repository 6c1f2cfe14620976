/**
 * Stream applications. Instances call {@link io.escrowmq.spi.protocol.StreamServices}, and
 * operators use {@link io.escrowmq.spi.protocol.streams.StreamDesk}.
 */
@NullMarked
package io.escrowmq.spi.protocol.streams;

import org.jspecify.annotations.NullMarked;
