/**
 * Lets the sends of transactional event listeners join their transaction. Start at {@code
 * SendingEventListeners}. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.events;

import org.jspecify.annotations.NullMarked;
