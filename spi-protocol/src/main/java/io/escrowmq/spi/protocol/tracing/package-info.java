/**
 * The W3C trace context that messages carry between protocols, and the spans that a server records
 * for traced messages. The package uses no tracing library. Start at {@code TraceContext}.
 *
 * <p>A new span is a {@code MessageSpan.Step}, recorded only if {@code SpanRecorder.isEnabled()},
 * with its attributes in the server's {@code SpanDescription}.
 */
@NullMarked
package io.escrowmq.spi.protocol.tracing;

import org.jspecify.annotations.NullMarked;
