/**
 * The beans that the rehearsal adds to the two banks of the Spring sample: customers, a saga and
 * standing orders, with a third service. They run in the services' processes. Start at {@link
 * io.escrowmq.rehearsal.bank.CustomerTraffic}.
 */
@NullMarked
package io.escrowmq.rehearsal.bank;

import org.jspecify.annotations.NullMarked;
