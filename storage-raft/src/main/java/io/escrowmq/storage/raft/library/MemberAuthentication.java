package io.escrowmq.storage.raft.library;

import com.alipay.remoting.ExtendedNettyChannelHandler;

/**
 * How members authenticate each other before anything else is read from a connection. Thread-safe.
 *
 * <p>Any peer that reaches a member's port and passes this check can read every message and every
 * user's secret, and can take part in elections.
 */
public sealed interface MemberAuthentication permits MemberTls, MemberSecret {

  /** Returns the first handler of a connection that a peer opened. */
  ExtendedNettyChannelHandler accepting();

  /** Returns the first handler of a connection to a peer. */
  ExtendedNettyChannelHandler connecting();

  /** Reloads the credential files if they have changed. Blocks. Called every few seconds. */
  void refresh();
}
