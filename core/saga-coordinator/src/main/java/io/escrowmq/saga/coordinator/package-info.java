/**
 * The rules of sagas, the messages that they read and write, and their rows. This package has no
 * threads, no clock and no store. Start with {@link io.escrowmq.saga.coordinator.SagaStateMachine}.
 */
@NullMarked
package io.escrowmq.saga.coordinator;

import org.jspecify.annotations.NullMarked;
