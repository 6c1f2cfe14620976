package io.escrowmq.storage.raft.library;

import io.netty.channel.ChannelHandler;
import java.util.List;

/**
 * How members authenticate each other before anything else is read from a connection. Thread-safe.
 *
 * <p>Any peer that reaches a member's port and passes this check can read every message and every
 * user's secret, and can take part in elections.
 */
public sealed interface MemberAuthentication permits MemberTls, MemberSecret {

  /** Creates the handlers that authenticate one incoming connection. */
  List<ChannelHandler> accepting();

  /** Creates the handlers that authenticate one outgoing connection. */
  List<ChannelHandler> connecting();

  /** Reloads the credential files if they have changed. Blocks. Called every few seconds. */
  void refresh();
}
