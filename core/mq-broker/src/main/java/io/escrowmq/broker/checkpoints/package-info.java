/**
 * Returns a consumer group to the checkpoint of its restored database, quarantines the messages
 * whose transactions may be lost, and refuses copies of that database. Start at {@code
 * CheckpointService} and {@code QuarantineService}; see {@code
 * docs/internals/formats/checkpoints.md}.
 *
 * <p>{@code CheckpointStateMachine} and {@code GroupRewinder} have the rules for checkpoints; the
 * client's side is {@code CheckpointSession} in {@code escrowmq-inbox}. {@code QuarantineRules}
 * decides whether a message is quarantined, and {@code QueueQuarantine} owns a group's quarantined
 * messages in one queue, with their order and release. {@code VerificationService} notices the
 * restore of a receiver that uses the SQL routines, and has no checkpoints.
 */
@NullMarked
package io.escrowmq.broker.checkpoints;

import org.jspecify.annotations.NullMarked;
