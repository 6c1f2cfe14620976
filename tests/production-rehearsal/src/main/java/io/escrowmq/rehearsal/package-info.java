/**
 * The program of {@code ./mq test --production}, which installs the production guide's cluster and
 * runs drills under load. Start at {@link io.escrowmq.rehearsal.Rehearsal}.
 */
@NullMarked
package io.escrowmq.rehearsal;

import org.jspecify.annotations.NullMarked;
