/**
 * The commands that move many messages: send, tail and consume. Start at {@link
 * io.escrowmq.commandline.messages.SendCommand}.
 */
@NullMarked
package io.escrowmq.commandline.messages;

import org.jspecify.annotations.NullMarked;
