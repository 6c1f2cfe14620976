/**
 * The contract kit for storage engines: the reference engine, and support classes for tests of
 * engines. The package {@code contract} specifies the required behavior of an engine as tests.
 *
 * <p><b>Where to start.</b> {@link io.escrowmq.spi.storage.testkit.InMemoryStorage} is the
 * specification in its shortest executable form: {@code MemoryWriter} defines the semantics of each
 * mutation, and {@code MemoryLog}, {@code MemoryEscrow}, {@code MemoryTables} and {@code
 * MemoryIndex} define the result of each read. It is also the engine for tests of all code above
 * the SPI (provider id {@code memory}): {@code openInline} delivers receipts on the caller's
 * thread, for simulations, and {@code reopen} simulates a restart.
 *
 * <p><b>For other tests:</b> {@link io.escrowmq.spi.storage.testkit.ManualTimeSource}, {@link
 * io.escrowmq.spi.storage.testkit.FaultyDisk}, {@link
 * io.escrowmq.spi.storage.testkit.SampleMessages}, {@link io.escrowmq.spi.storage.testkit.Seeds}.
 */
@NullMarked
package io.escrowmq.spi.storage.testkit;

import org.jspecify.annotations.NullMarked;
