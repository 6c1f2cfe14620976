/**
 * {@code ./mq storage check}: runs the contract kit and a benchmark in one empty schema of an
 * operator's database. Start at {@code CheckRun}, which claims the schema ({@code SchemaClaim}),
 * runs the kit ({@code ContractKitRunner}) on tables that are emptied for each test ({@code
 * StoreTables}), measures throughput ({@code ThroughputBenchmark}), and removes the objects that it
 * created. Its own SQL is simple enough for every database that is compatible with PostgreSQL or
 * MariaDB.
 */
@NullMarked
package io.escrowmq.storage.check;

import org.jspecify.annotations.NullMarked;
