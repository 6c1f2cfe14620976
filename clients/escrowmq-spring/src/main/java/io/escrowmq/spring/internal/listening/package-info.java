/**
 * Finds, validates and calls listener methods. Start at {@code ListenerRegistry} and {@code
 * ListenerInvoker}. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.listening;

import org.jspecify.annotations.NullMarked;
