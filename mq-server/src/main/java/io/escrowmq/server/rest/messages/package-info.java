/**
 * The REST routes for individual messages: browsing topics, a message's history, test messages,
 * delayed messages, and listing and resending dead letters. Start at {@link
 * io.escrowmq.server.rest.messages.MessageController}.
 */
@NullMarked
package io.escrowmq.server.rest.messages;

import org.jspecify.annotations.NullMarked;
