/**
 * Checks that a JSON library writes and reads a payload without changing it, for messages, replies,
 * saga steps and streams. Not part of the API. Start with {@link
 * io.escrowmq.light.internal.payload.PayloadWriter} for writing, and with {@link
 * io.escrowmq.light.internal.payload.PayloadVerifier} for reading.
 */
@NullMarked
package io.escrowmq.light.internal.payload;

import org.jspecify.annotations.NullMarked;
