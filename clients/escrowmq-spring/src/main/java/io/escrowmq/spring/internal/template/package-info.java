/**
 * The beans through which an application sends. Start at {@code DefaultOutgoingMessage}, which
 * passes its messages to the package {@code sending}.
 */
@NullMarked
package io.escrowmq.spring.internal.template;

import org.jspecify.annotations.NullMarked;
