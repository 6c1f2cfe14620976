package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import java.util.concurrent.atomic.AtomicBoolean;

/** A member's store that also closes the member when it is closed. */
final class OneMemberStorage extends ForwardingStorage {

  private final ReplicaFixture member;
  private final AtomicBoolean closed = new AtomicBoolean();

  OneMemberStorage(ReplicaFixture member) {
    super(member.store().storage());
    this.member = member;
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      super.close();
      member.close();
    }
  }
}
