/**
 * Halts two applications at every step of their transactions, and checks that no payment is lost or
 * duplicated. Start at {@link io.escrowmq.teller.ApplicationKillsIT}.
 */
@NullMarked
package io.escrowmq.teller;

import org.jspecify.annotations.NullMarked;
