/**
 * Optional building blocks for engines: a base class for stores ({@link
 * io.escrowmq.spi.storage.engine.AssembledStorage}), a registry of append listeners, and support
 * for worker threads.
 */
@NullMarked
package io.escrowmq.spi.storage.engine;

import org.jspecify.annotations.NullMarked;
