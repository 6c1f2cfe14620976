/**
 * The mode {@code half}: half messages, and the journal that answers their check-backs. Start at
 * {@code HalfTransaction}. Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.half;

import org.jspecify.annotations.NullMarked;
