/**
 * What instances of a stream application and brokers share: the five requests with their answers
 * and bytes ({@code docs/formats/streams.md}), the rows that a broker keeps, and the rules for
 * them. Start with {@link io.escrowmq.stream.coordinator.StreamRequests}. Not for applications: it
 * may change with any release.
 */
@NullMarked
package io.escrowmq.stream.coordinator;

import org.jspecify.annotations.NullMarked;
