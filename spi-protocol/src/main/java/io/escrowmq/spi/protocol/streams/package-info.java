/**
 * Stream applications: {@link io.escrowmq.spi.protocol.StreamServices} is what their instances ask,
 * {@link io.escrowmq.spi.protocol.streams.StreamDesk} what operators see and do.
 */
@NullMarked
package io.escrowmq.spi.protocol.streams;

import org.jspecify.annotations.NullMarked;
