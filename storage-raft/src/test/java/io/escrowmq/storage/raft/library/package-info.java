/** Tests of what the library is given instead of its own parts. */
@NullMarked
package io.escrowmq.storage.raft.library;

import org.jspecify.annotations.NullMarked;
