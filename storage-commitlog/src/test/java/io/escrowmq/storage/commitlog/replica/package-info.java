/** Tests of the members of a replicated store, whose agreement is in memory. */
@NullMarked
package io.escrowmq.storage.commitlog.replica;

import org.jspecify.annotations.NullMarked;
