/**
 * Groups of members in one process and in several: the contract kit, elections, lost disks, kills.
 * Start at {@code TestGroup}.
 */
@NullMarked
package io.escrowmq.storage.raft;

import org.jspecify.annotations.NullMarked;
