/**
 * Optional building blocks for engines: a base class for stores ({@link
 * io.escrowmq.spi.storage.engine.AssembledStorage}), base types for stores that wrap another store,
 * a registry of append listeners, and support for worker threads.
 */
@NullMarked
package io.escrowmq.spi.storage.engine;

import org.jspecify.annotations.NullMarked;
