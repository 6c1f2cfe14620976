/**
 * The demo that runs the two services: it starts a server and the databases, makes transfers,
 * injects faults and audits the money. Start at {@link io.escrowmq.samples.bank.BankTransfer} to
 * see how it runs. To learn how an application uses transactional messages, read the packages
 * {@code debit} and {@code credit} instead: they contain the two services and do not depend on the
 * demo.
 */
@NullMarked
package io.escrowmq.samples.bank;

import org.jspecify.annotations.NullMarked;
