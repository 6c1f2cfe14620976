/**
 * Returns a consumer group to the checkpoint of its restored database, and refuses copies of that
 * database; see {@code docs/formats/checkpoints.md}.
 */
@NullMarked
package io.escrowmq.broker.checkpoints;

import org.jspecify.annotations.NullMarked;
