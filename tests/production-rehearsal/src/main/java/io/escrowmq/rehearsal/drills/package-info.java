/**
 * One class for each runbook of the manual. Start at {@link io.escrowmq.rehearsal.drills.Drill}.
 */
@NullMarked
package io.escrowmq.rehearsal.drills;

import org.jspecify.annotations.NullMarked;
