/**
 * The bank that receives the money. Start at {@link
 * io.escrowmq.samples.springbank.credit.Arrivals}.
 */
@NullMarked
package io.escrowmq.samples.springbank.credit;

import org.jspecify.annotations.NullMarked;
