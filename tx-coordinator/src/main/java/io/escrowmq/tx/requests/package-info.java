/**
 * The coordinator's requests and results, and its channel to producers. Start at {@code
 * HalfMessage} and {@code DecisionRequest}.
 */
@NullMarked
package io.escrowmq.tx.requests;

import org.jspecify.annotations.NullMarked;
