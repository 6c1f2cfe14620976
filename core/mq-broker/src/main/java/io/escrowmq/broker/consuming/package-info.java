/**
 * Pulls: what is there, or a wait for it. Start at {@code Consuming}; {@code pop} is the other way.
 */
@NullMarked
package io.escrowmq.broker.consuming;

import org.jspecify.annotations.NullMarked;
