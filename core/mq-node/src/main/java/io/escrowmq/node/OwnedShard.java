package io.escrowmq.node;

import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * A shard that this server has a lease of. Until that has run out, no other server can have been
 * given the shard; afterwards the node refuses to serve until it is extended: a server that was
 * stopped for a while knows by the clock alone that it may have been replaced. Thread-safe.
 */
final class OwnedShard {

  private final ShardLease lease;
  private volatile long untilNanos;
  private volatile @Nullable EscrowNode node;
  private final CountDownLatch opened = new CountDownLatch(1);
  private volatile boolean closing;
  private volatile boolean lost;

  OwnedShard(ShardLease lease, long untilNanos) {
    this.lease = lease;
    this.untilNanos = untilNanos;
  }

  ShardLease lease() {
    return lease;
  }

  int shard() {
    return lease.shard();
  }

  void extended(long toNanos) {
    untilNanos = toNanos;
  }

  boolean current(long nowNanos) {
    return !lost && nowNanos - untilNanos < 0;
  }

  /** The lease is another one's, be it this server's again: the node here serves nobody. */
  void lose() {
    lost = true;
  }

  boolean isLost() {
    return lost;
  }

  void serving(EscrowNode started) {
    node = started;
  }

  /** The node is there, or there will be none. */
  void endOpening() {
    opened.countDown();
  }

  /** Waits until the node has left its ports: for the end of its start, and as long for its own. */
  boolean awaitSilence(Duration atMost) {
    if (!Deadline.await(opened, atMost)) {
      return false;
    }
    EscrowNode served = node;
    return served == null || served.awaitSilence(atMost);
  }

  @Nullable EscrowNode node() {
    return node;
  }

  /** True for the first caller, who closes the node. */
  synchronized boolean beginClosing() {
    boolean first = !closing;
    closing = true;
    return first;
  }

  boolean closing() {
    return closing;
  }

  /** Where clients reach the shard; empty until they do. */
  String address() {
    EscrowNode serving = node;
    if (serving == null || closing) {
      return "";
    }
    return StoredAddresses.text(serving.broker().identity().address());
  }
}
