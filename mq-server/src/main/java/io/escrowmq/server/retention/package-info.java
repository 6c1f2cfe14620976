/**
 * The retention and compaction of a topic in the REST API: requests, views and previews. Start at
 * {@link io.escrowmq.server.retention.RetentionChange}.
 */
@NullMarked
package io.escrowmq.server.retention;

import org.jspecify.annotations.NullMarked;
