/**
 * What operators see of sagas, and how they steer them. Start with {@link
 * io.escrowmq.spi.protocol.sagas.SagaDesk}.
 */
@NullMarked
package io.escrowmq.spi.protocol.sagas;

import org.jspecify.annotations.NullMarked;
