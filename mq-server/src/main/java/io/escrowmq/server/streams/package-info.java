/**
 * The operator's view of stream applications: one broker's part of an application, and how the
 * parts of several brokers are combined. The REST API, the overview and the metrics all report this
 * data. Start with {@link io.escrowmq.server.streams.StreamApplicationSnapshot}.
 */
@NullMarked
package io.escrowmq.server.streams;

import org.jspecify.annotations.NullMarked;
