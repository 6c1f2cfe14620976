/**
 * The runtime of a topology. An {@link io.escrowmq.streams.runtime.StreamsInstance} has a {@link
 * TaskRunner} for each broker, which fetches events, processes them in batches, and commits each
 * batch atomically.
 *
 * <p>Terms of this package:
 *
 * <ul>
 *   <li>A <em>source task</em> reads one queue of an input topic. A <em>partition</em> is a task
 *       that owns the state of a part of the keys.
 *   <li>A task runner's <em>home</em> is the broker that stores its tasks' state and applies its
 *       commits.
 *   <li>A <em>batch</em> is the work between two commits. It consists of <em>rounds</em>, each of
 *       which runs some events through all steps.
 *   <li>A <em>stamp</em> is an event's position in the arrival order: the store time of the input
 *       message, and a sequence number within that millisecond.
 *   <li>A <em>frontier</em> is a stamp before which no further event will come from a sender.
 *   <li>A topology is <em>ordered</em> if its results depend on the order of events or on
 *       watermarks. Its events are processed in the order of their stamps.
 *   <li>A <em>slot</em> is one of the sorted values that a store keeps for a key.
 * </ul>
 *
 * <p>Not for use by applications: this package may change in any release.
 *
 * <p>A new operator is a method of {@code Stream}, {@code Keyed} or {@code Table}, with its state
 * in a {@code StateStore}, and its reference computation in {@code RandomTopology}. Brokers do not
 * change.
 */
@NullMarked
package io.escrowmq.streams.runtime;

import org.jspecify.annotations.NullMarked;
