/**
 * The state of a subscription between its fetches and its reports, without threads or connections.
 * Start at {@link io.escrowmq.light.internal.receiving.DispatchQueue}, which keeps the order of
 * each key, and {@link io.escrowmq.light.internal.receiving.ProgressReporter}; see {@code
 * docs/internals/formats/key-order.md}. Not part of the API.
 */
@NullMarked
package io.escrowmq.light.internal.receiving;

import org.jspecify.annotations.NullMarked;
