/**
 * The storage engine for Apache Ignite 3, on Ignite's Java client. Start at {@code IgniteEngine},
 * which assembles a store. {@code IgniteWriter}, a single thread, evaluates all pending batches as
 * one group, {@code GroupRows} turns the result into rows, and {@code StoreSession} commits those
 * rows behind a fence. All reads go through {@code StoreReader}. The tables are in {@code
 * schema.sql}, and the reasons for the design in ADR 23.
 */
@NullMarked
package io.escrowmq.storage.ignite;

import org.jspecify.annotations.NullMarked;
