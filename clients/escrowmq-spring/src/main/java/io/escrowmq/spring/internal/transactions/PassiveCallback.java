package io.escrowmq.spring.internal.transactions;

import org.springframework.transaction.support.TransactionSynchronization;

/** A callback that runs no statement before the commit, and so cannot break the transaction. */
public interface PassiveCallback extends TransactionSynchronization {}
