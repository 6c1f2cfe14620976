/**
 * The messages between a server and its two child processes for SQL: the worker, which runs jobs,
 * and the planner, which compiles and tries scripts. Both sides are always of the same release.
 * Start with {@link io.escrowmq.job.protocol.JsonLines}.
 */
@NullMarked
package io.escrowmq.job.protocol;

import org.jspecify.annotations.NullMarked;
