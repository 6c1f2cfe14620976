package io.escrowmq.links;

import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/** A site's read that waits for a message in any queue of its topics, including new queues. */
record WaitingRead(String site, List<String> topics) implements AppendWaiters.Request {

  private static final int MAX_PER_SITE = 2 * LinkLimits.MAX_BROKERS_PER_SITE;

  static AppendWaiters<WaitingRead> newWaiters() {
    return new AppendWaiters<>(
        MAX_PER_SITE, site -> MAX_PER_SITE + " reads of site " + site + " are already waiting");
  }

  @Override
  public String scope() {
    return site;
  }

  @Override
  public boolean waitsFor(QueueId queue) {
    return true;
  }
}
