/**
 * Compiles scripts, describes topics and runs trials for a server. Start with {@link
 * io.escrowmq.job.worker.planner.ScriptPlanner}.
 */
@NullMarked
package io.escrowmq.job.worker.planner;

import org.jspecify.annotations.NullMarked;
