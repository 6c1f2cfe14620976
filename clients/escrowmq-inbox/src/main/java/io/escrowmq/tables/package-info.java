/**
 * The tables that EscrowMQ's libraries use in an application's database: their names, their DDL and
 * the supported vendors. Start at {@link io.escrowmq.tables.TableSchema}.
 *
 * <p>A new SQL routine needs both dialects in {@code escrowmq/routines}, and a {@code
 * RoutineScenario}, without which {@code GuestRoutinesContract} fails. The first change after a
 * release increases the version in {@code SqlRoutines}.
 */
@NullMarked
package io.escrowmq.tables;

import org.jspecify.annotations.NullMarked;
