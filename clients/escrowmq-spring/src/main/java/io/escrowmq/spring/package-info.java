/**
 * Messaging for Spring applications: {@link io.escrowmq.spring.EscrowTemplate} sends messages with
 * the transaction, and {@link io.escrowmq.spring.EscrowListener} receives them.
 *
 * <ul>
 *   <li>Sending: {@link EscrowTemplate}, {@link OutgoingMessage}, {@link TransactionMode}, {@link
 *       SendInterceptor}.
 *   <li>Listening: {@link EscrowListener}, {@link EscrowHandler}, {@link EscrowDeadLetters}, {@link
 *       IncomingMessage}, {@link ReceiveInterceptor}, {@link ReceiveErrorHandler}.
 *   <li>Sagas: {@link Sagas}, {@link SagaStep}, {@link Undo}, {@link Confirm}.
 *   <li>Optional beans: {@link EscrowTopic}, {@link EscrowTenants}, {@link StreamsCustomizer}.
 *   <li>Beans that choose the database and the servers: {@link BusinessDatabase}, {@link
 *       OnceInDatabase}, {@link ServerAddress}. The package {@code setup} creates the others by
 *       hand.
 * </ul>
 *
 * <p>The packages below {@code internal} are not part of the API.
 */
@NullMarked
package io.escrowmq.spring;

import org.jspecify.annotations.NullMarked;
