/**
 * The types that stream application instances and brokers share: the five requests with their
 * responses and encodings ({@code docs/internals/formats/streams.md}), the rows that a broker
 * stores, and the rules for them. Start at {@link io.escrowmq.stream.coordinator.StreamRequests}.
 * Not for use by applications: this package may change in any release.
 */
@NullMarked
package io.escrowmq.stream.coordinator;

import org.jspecify.annotations.NullMarked;
