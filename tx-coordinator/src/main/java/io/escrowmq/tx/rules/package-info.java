/**
 * The schedule of check-backs for the cluster, a group, a topic or one message. Start at {@code
 * CheckRules}.
 */
@NullMarked
package io.escrowmq.tx.rules;

import org.jspecify.annotations.NullMarked;
