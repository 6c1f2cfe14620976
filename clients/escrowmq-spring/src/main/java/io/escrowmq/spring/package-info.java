/**
 * Messaging for Spring applications: {@link io.escrowmq.spring.EscrowTemplate} sends messages with
 * the transaction, and {@link io.escrowmq.spring.EscrowListener} receives them.
 */
@NullMarked
package io.escrowmq.spring;

import org.jspecify.annotations.NullMarked;
