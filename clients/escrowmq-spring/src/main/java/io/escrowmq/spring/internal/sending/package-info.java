/**
 * Decides how a message leaves: with its transaction, through the {@code CommitPath} of the mode,
 * or directly. Start at {@code MessageSender}. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.sending;

import org.jspecify.annotations.NullMarked;
