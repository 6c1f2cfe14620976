/**
 * Sagas for applications: define a saga with {@link io.escrowmq.saga.Saga}, implement its steps
 * with {@link io.escrowmq.saga.Step}, and start and serve them with {@link
 * io.escrowmq.saga.EscrowSagas}.
 */
@NullMarked
package io.escrowmq.saga;

import org.jspecify.annotations.NullMarked;
