/**
 * Two banks, each a Spring Boot application with its own database. Read {@link
 * io.escrowmq.samples.springbank.debit.Payments} and {@link
 * io.escrowmq.samples.springbank.credit.Arrivals}: their two methods contain the whole transfer.
 * The package {@code demo} runs the banks, kills them and audits the money; the banks do not depend
 * on it.
 */
@NullMarked
package io.escrowmq.samples.springbank;

import org.jspecify.annotations.NullMarked;
