/**
 * The operator's view of stream applications: the tasks and the state that an application has on
 * one broker, and the merging of these views across brokers. The REST API, the overview and the
 * metrics all report this data. Start with {@link
 * io.escrowmq.server.streams.StreamApplicationSnapshot}.
 */
@NullMarked
package io.escrowmq.server.streams;

import org.jspecify.annotations.NullMarked;
