/**
 * Returns a consumer group to the checkpoint of its restored database, holds the messages whose
 * transactions may be lost, and refuses copies of that database. Start at {@code CheckpointService}
 * and {@code HoldService}; see {@code docs/internals/formats/checkpoints.md}.
 */
@NullMarked
package io.escrowmq.broker.checkpoints;

import org.jspecify.annotations.NullMarked;
