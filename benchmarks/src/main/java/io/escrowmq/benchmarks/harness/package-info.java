/**
 * What all load commands share: their options, servers and clients, and how figures are taken in
 * turns. Start at {@link io.escrowmq.benchmarks.harness.Setup}.
 */
@NullMarked
package io.escrowmq.benchmarks.harness;

import org.jspecify.annotations.NullMarked;
