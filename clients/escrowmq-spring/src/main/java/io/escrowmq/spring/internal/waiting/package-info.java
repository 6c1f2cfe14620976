/**
 * Keeps a thread that waits for a reply or a saga from holding a database connection. Start at
 * {@code ThreadConnections}.
 */
@NullMarked
package io.escrowmq.spring.internal.waiting;

import org.jspecify.annotations.NullMarked;
