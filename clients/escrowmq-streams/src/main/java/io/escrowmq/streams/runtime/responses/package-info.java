/** Awaits, buffers and decodes the responses of brokers. Not part of the API. */
@NullMarked
package io.escrowmq.streams.runtime.responses;

import org.jspecify.annotations.NullMarked;
