/**
 * Connects the subscriptions and transactions of a group to its checkpoints, for the plain Java
 * receiver and the Spring library; start at {@code CheckpointSupervisor}. Not part of the API.
 */
@NullMarked
package io.escrowmq.receiver.internal;

import org.jspecify.annotations.NullMarked;
