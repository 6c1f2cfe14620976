/**
 * The rules of sagas, the messages that they read and write, and their rows. Nothing here has a
 * thread, a clock or a store. Start with {@link io.escrowmq.saga.coordinator.Turn}.
 */
@NullMarked
package io.escrowmq.saga.coordinator;

import org.jspecify.annotations.NullMarked;
