/**
 * Sagas for applications: define one with {@link io.escrowmq.saga.Saga}, a service of it with
 * {@link io.escrowmq.saga.Step}, and start and serve both with {@link
 * io.escrowmq.saga.EscrowSagas}.
 */
@NullMarked
package io.escrowmq.saga;

import org.jspecify.annotations.NullMarked;
