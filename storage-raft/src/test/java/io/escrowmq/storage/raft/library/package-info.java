/** Tests of the components that replace JRaft's defaults. */
@NullMarked
package io.escrowmq.storage.raft.library;

import org.jspecify.annotations.NullMarked;
