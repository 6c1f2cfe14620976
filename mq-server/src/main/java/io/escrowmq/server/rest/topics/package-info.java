/**
 * The routes that list, describe, change and delete topics. Start at {@code TopicController}.
 * {@code TopicWriteService} decides which requests need a confirmation.
 */
@NullMarked
package io.escrowmq.server.rest.topics;

import org.jspecify.annotations.NullMarked;
