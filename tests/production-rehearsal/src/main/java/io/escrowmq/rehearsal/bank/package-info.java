/**
 * The beans that the rehearsal adds to the two banks of the Spring sample: customers and a saga.
 * They run in the banks' processes. Start at {@link io.escrowmq.rehearsal.bank.CustomerTraffic}.
 */
@NullMarked
package io.escrowmq.rehearsal.bank;

import org.jspecify.annotations.NullMarked;
