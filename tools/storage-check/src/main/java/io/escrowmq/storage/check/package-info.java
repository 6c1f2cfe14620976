/**
 * {@code ./mq storage check}: the contract kit and a measurement, in one empty schema of an
 * operator's database. Start at {@code Check}: it takes the schema ({@code Claim}), runs the kit
 * ({@code Kit}) on tables that are emptied for each test ({@code StoreTables}), measures ({@code
 * Rates}), and removes what it made. Its own SQL is plain enough for every database that speaks
 * like PostgreSQL or MariaDB.
 */
@NullMarked
package io.escrowmq.storage.check;

import org.jspecify.annotations.NullMarked;
