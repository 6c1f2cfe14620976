/**
 * Executes sagas on the store: reads starts and replies, and writes the resulting state changes and
 * messages. Start at {@link io.escrowmq.broker.sagas.SagaEngine}.
 */
@NullMarked
package io.escrowmq.broker.sagas;

import org.jspecify.annotations.NullMarked;
