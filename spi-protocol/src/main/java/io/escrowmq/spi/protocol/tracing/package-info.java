/**
 * The W3C trace context that messages carry between protocols, and the spans that a server records
 * for traced messages. The package uses no tracing library. Start at {@code TraceContext}.
 */
@NullMarked
package io.escrowmq.spi.protocol.tracing;

import org.jspecify.annotations.NullMarked;
