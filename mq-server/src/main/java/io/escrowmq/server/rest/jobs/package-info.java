/**
 * The REST routes for SQL jobs and trial runs. Start with {@link
 * io.escrowmq.server.rest.jobs.JobController}.
 */
@NullMarked
package io.escrowmq.server.rest.jobs;

import org.jspecify.annotations.NullMarked;
