/**
 * The bank that sends the money. It takes three classes, where EscrowMQ's starter needs one method.
 */
@NullMarked
package io.escrowmq.samples.rocketmqspringbank.debit;

import org.jspecify.annotations.NullMarked;
