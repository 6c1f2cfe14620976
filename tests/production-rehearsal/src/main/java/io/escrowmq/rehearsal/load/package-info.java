/**
 * The applications that run during the drills, and the recount of their messages and money. Start
 * at {@link io.escrowmq.rehearsal.load.Load}.
 */
@NullMarked
package io.escrowmq.rehearsal.load;

import org.jspecify.annotations.NullMarked;
