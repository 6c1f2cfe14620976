/**
 * The retention and compaction of topics on the command line. Start at {@link
 * io.escrowmq.commandline.topics.TopicUpdateCommand}.
 */
@NullMarked
package io.escrowmq.commandline.topics;

import org.jspecify.annotations.NullMarked;
