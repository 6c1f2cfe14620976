/**
 * POP: consumption without queue ownership. A group has a cursor per queue and, for every delivered
 * but unacknowledged message, a lease with an expiry and a generation. Both are table rows ({@link
 * io.escrowmq.broker.offsets.PopRows}), written in one batch per round of a queue before any
 * response is sent.
 *
 * <p>A message that is redelivered stays in place: it is read again from its queue and carries its
 * attempt number. Apache RocketMQ instead copies it to a separate retry topic, which its clients
 * support but do not require, because they take a message's topic and queue from the message and
 * the response. Without copies, a redelivery costs one row, nothing is stored twice, and the
 * message keeps its id and its order. The only second copy is the dead letter, which is written in
 * the batch that ends the lease.
 *
 * <p>{@link io.escrowmq.broker.offsets.PopQueueState} is the state of one queue and group, without
 * I/O. {@link io.escrowmq.broker.pop.PopQueue} owns one such state, serializes the operations on it
 * and writes it. {@link io.escrowmq.broker.pop.PopService} is the entry point.
 *
 * <p>Readers that pull record their failed and long-running messages in the same state (ADR 45):
 * start at {@link io.escrowmq.broker.pop.ReaderService}. {@link
 * io.escrowmq.broker.offsets.DeliveryOrder} has the rules of the order by key.
 */
@NullMarked
package io.escrowmq.broker.pop;

import org.jspecify.annotations.NullMarked;
