/**
 * Message tracing for operators: the history of a message in each group, delayed messages, dead
 * letters and resends. Start at {@link io.escrowmq.spi.protocol.letters.MessageDesk}.
 */
@NullMarked
package io.escrowmq.spi.protocol.letters;

import org.jspecify.annotations.NullMarked;
