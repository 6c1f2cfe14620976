/**
 * Stream applications as operators see them: what one broker knows of one, and how the parts of
 * several brokers add up. The REST API, the overview and the metrics all tell these figures. Start
 * with {@link io.escrowmq.server.streams.StreamPart}.
 */
@NullMarked
package io.escrowmq.server.streams;

import org.jspecify.annotations.NullMarked;
