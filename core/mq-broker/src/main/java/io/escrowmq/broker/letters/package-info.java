/**
 * Single messages for operators: their way through groups, those that wait for their time, and dead
 * letters that are sent again. Start at {@link io.escrowmq.broker.letters.LetterDesk}.
 */
@NullMarked
package io.escrowmq.broker.letters;

import org.jspecify.annotations.NullMarked;
