/** The SQL jobs that a broker stores. Start with {@link io.escrowmq.spi.protocol.jobs.JobAdmin}. */
@NullMarked
package io.escrowmq.spi.protocol.jobs;

import org.jspecify.annotations.NullMarked;
