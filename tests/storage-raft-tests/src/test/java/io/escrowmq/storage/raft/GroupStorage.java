package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import java.util.concurrent.atomic.AtomicBoolean;

/** The store of the first leader. Closing it stops the whole group. */
final class GroupStorage extends ForwardingStorage {

  private final TestGroup group;
  private final AtomicBoolean closed = new AtomicBoolean();

  GroupStorage(TestGroup group) {
    super(group.storage());
    this.group = group;
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      super.close();
      group.close();
    }
  }
}
