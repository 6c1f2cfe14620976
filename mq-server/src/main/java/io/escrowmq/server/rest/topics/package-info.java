/** The routes that list, describe, change and delete topics. Start at {@code TopicController}. */
@NullMarked
package io.escrowmq.server.rest.topics;

import org.jspecify.annotations.NullMarked;
