/**
 * Saga administration: queries and operator actions. Start at {@link
 * io.escrowmq.spi.protocol.sagas.SagaDesk}.
 */
@NullMarked
package io.escrowmq.spi.protocol.sagas;

import org.jspecify.annotations.NullMarked;
