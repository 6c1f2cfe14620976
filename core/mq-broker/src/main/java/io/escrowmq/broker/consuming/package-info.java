/**
 * Pull consumption with long polling. Start at {@link PullService}. The package {@code pop}
 * implements POP consumption.
 */
@NullMarked
package io.escrowmq.broker.consuming;

import org.jspecify.annotations.NullMarked;
