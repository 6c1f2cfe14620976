/**
 * The rules of sagas, the messages that they read and write, and their rows. This package has no
 * threads, no clock and no store. Start with {@link io.escrowmq.saga.coordinator.SagaStateMachine}.
 *
 * <p>The service's side of a rule is in {@code StepParticipant} of {@code escrowmq-saga}, and
 * {@code SagaSimulation} runs both sides against each other.
 */
@NullMarked
package io.escrowmq.saga.coordinator;

import org.jspecify.annotations.NullMarked;
