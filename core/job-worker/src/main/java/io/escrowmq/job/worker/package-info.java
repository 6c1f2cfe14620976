/**
 * The child processes of a server for SQL: the worker runs jobs, and the planner compiles and tries
 * scripts. Start with {@link io.escrowmq.job.worker.WorkerMain}.
 */
@NullMarked
package io.escrowmq.job.worker;

import org.jspecify.annotations.NullMarked;
