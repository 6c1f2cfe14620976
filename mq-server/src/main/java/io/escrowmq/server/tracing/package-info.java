/**
 * Exports the server's spans by OTLP. This is the only package that uses OpenTelemetry, and its
 * classes are loaded only if an endpoint is set. Start at {@code OtlpSpanRecorder}.
 */
@NullMarked
package io.escrowmq.server.tracing;

import org.jspecify.annotations.NullMarked;
