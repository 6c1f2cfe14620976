/**
 * Detects that a consumer's database has gone back in time or is a copy; see {@code
 * docs/internals/formats/checkpoints.md}. Plain JDBC without threads. EscrowMQ's libraries use this
 * package; applications do not.
 */
@NullMarked
package io.escrowmq.inbox.checkpoint;

import org.jspecify.annotations.NullMarked;
