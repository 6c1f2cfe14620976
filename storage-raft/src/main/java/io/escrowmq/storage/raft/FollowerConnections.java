package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;

/**
 * Keeps a follower connected to the other members. If JRaft has no connection when it requests a
 * vote, it opens one but skips the request. That election would fail and clients would wait for the
 * next election, even during an orderly leadership transfer. Used only by the member's maintenance
 * thread.
 */
final class FollowerConnections {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final GroupSettings settings;
  private final Node node;
  private final TimeSource clock;
  private long lastCheckNanos;

  FollowerConnections(GroupSettings settings, Node node, TimeSource clock) {
    this.settings = settings;
    this.node = node;
    this.clock = clock;
    this.lastCheckNanos = clock.nanos() - CHECK_INTERVAL.toNanos();
  }

  /** Checks the connections periodically, without waiting for them to open. */
  void maintain() {
    long now = clock.nanos();
    if (now - lastCheckNanos < CHECK_INTERVAL.toNanos() || !(node instanceof NodeImpl connected)) {
      return;
    }
    lastCheckNanos = now;
    Endpoint self = node.getNodeId().getPeerId().getEndpoint();
    for (Endpoint member : settings.members()) {
      if (!member.equals(self)) {
        boolean _ = connected.getRpcService().checkConnection(member, true);
      }
    }
  }
}
