/**
 * Messages in Spring applications: {@link io.escrowmq.spring.EscrowTemplate} sends them with the
 * transaction, {@link io.escrowmq.spring.EscrowListener} receives them.
 */
@NullMarked
package io.escrowmq.spring;

import org.jspecify.annotations.NullMarked;
