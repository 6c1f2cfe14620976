/**
 * Keeps the old messages of single topics in table rows, so that they outlive the engine's
 * retention and can be compacted (ADR 19; {@code docs/internals/formats/blocks.md}). This package
 * knows no topic policies. Start with {@link io.escrowmq.broker.blocks.BlockStorage}.
 */
@NullMarked
package io.escrowmq.broker.blocks;

import org.jspecify.annotations.NullMarked;
