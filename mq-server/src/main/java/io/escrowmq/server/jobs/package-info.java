/**
 * Starts and supervises the child processes that plan and run SQL jobs. The server itself never
 * parses SQL. Start with {@link io.escrowmq.server.jobs.JobSupervisor}.
 */
@NullMarked
package io.escrowmq.server.jobs;

import org.jspecify.annotations.NullMarked;
