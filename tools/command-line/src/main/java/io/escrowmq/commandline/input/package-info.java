/**
 * Reads messages from plain lines, JSON lines and CSV, in constant memory. Start at {@link
 * io.escrowmq.commandline.input.MessageReader}.
 */
@NullMarked
package io.escrowmq.commandline.input;

import org.jspecify.annotations.NullMarked;
