/**
 * Plays sagas on the store: reads starts and answers, and writes what their rules make of them.
 * Start with {@link io.escrowmq.broker.sagas.SagaEngine}.
 */
@NullMarked
package io.escrowmq.broker.sagas;

import org.jspecify.annotations.NullMarked;
