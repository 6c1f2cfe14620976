/**
 * Sends messages with a transaction. Start at {@code MessageSender}. Each transaction mode is a
 * {@code CommitPath}; {@code DatabasePaths} selects one. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.sending;

import org.jspecify.annotations.NullMarked;
