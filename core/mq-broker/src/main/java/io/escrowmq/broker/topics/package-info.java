/**
 * Topics and consumer groups: rows of tables, all of them also in memory. Start at {@code Topics}
 * and {@code GroupTable}.
 */
@NullMarked
package io.escrowmq.broker.topics;

import org.jspecify.annotations.NullMarked;
