/**
 * The runtime of a topology. An {@link io.escrowmq.streams.runtime.StreamsInstance} has a {@link
 * TaskRunner} for each broker, which fetches events, processes them in batches, and commits each
 * batch atomically. Not for use by applications: this package may change in any release.
 */
@NullMarked
package io.escrowmq.streams.runtime;

import org.jspecify.annotations.NullMarked;
