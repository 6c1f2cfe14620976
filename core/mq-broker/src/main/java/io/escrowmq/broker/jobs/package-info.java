/**
 * The rows and logins of SQL jobs. The broker does not run jobs. Start with {@link
 * io.escrowmq.broker.jobs.JobTable}.
 */
@NullMarked
package io.escrowmq.broker.jobs;

import org.jspecify.annotations.NullMarked;
