/**
 * The checkpoints by which brokers notice that a consumer's database has gone back in time or is a
 * copy; see {@code docs/internals/formats/checkpoints.md}.
 */
@NullMarked
package io.escrowmq.spi.protocol.checkpoints;

import org.jspecify.annotations.NullMarked;
