/**
 * The transaction coordinator, which decides held messages exactly once and sends check-backs to
 * producers for undecided ones.
 *
 * <p>Start at {@link io.escrowmq.tx.TransactionCoordinator}. The pure class {@code
 * TransactionStateMachine} determines each decision and its atomic batch. {@code DecisionLoop}
 * reads, writes, and retries after a conflicting write. {@code CheckScheduler} determines when
 * check-backs are sent. All state is in the store: the attributes of a hold ({@code
 * HoldAttributes}) and the engine's record of decided holds. The coordinator has no network code;
 * check-backs are sent through {@link io.escrowmq.tx.requests.CheckChannel}, which the broker
 * implements.
 */
@NullMarked
package io.escrowmq.tx;

import org.jspecify.annotations.NullMarked;
