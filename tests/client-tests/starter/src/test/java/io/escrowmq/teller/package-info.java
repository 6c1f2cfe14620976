/**
 * Two applications that die at every step of their transactions, and nothing is lost or done twice.
 * Start at {@link io.escrowmq.teller.ApplicationKillsIT}.
 */
@NullMarked
package io.escrowmq.teller;

import org.jspecify.annotations.NullMarked;
