/**
 * Failed messages, and operations on individual messages for operators. {@link
 * io.escrowmq.broker.letters.FailedMessages} owns the outcomes of retries and dead letters. {@link
 * io.escrowmq.broker.letters.BrokerMessageAdmin} traces a message through consumer groups, lists
 * and cancels delayed messages, and resends, moves and purges dead letters.
 *
 * <p>The pure class {@code MessageStateMachine} has the rules for retries and dead letters, and
 * {@code message-states.txt} their tests. A new operation on dead letters is a {@code
 * DeadLetterChange.Operation}, with its cases in {@code DeadLetterAdmin}, {@code FailedMessages}
 * and {@code CheckedDeadLetterChanges}. {@code RetryQueueSelector} chooses the queue of a resend.
 */
@NullMarked
package io.escrowmq.broker.letters;

import org.jspecify.annotations.NullMarked;
