/**
 * The components that replace SOFAJRaft's defaults: the log and vote storage, the timers, a node
 * with leader stickiness, and connections on which members authenticate first and no peer-named
 * class is deserialized. Start at {@link MemberServiceFactory} and {@link MemberRpcFactory}.
 */
@NullMarked
package io.escrowmq.storage.raft.library;

import org.jspecify.annotations.NullMarked;
