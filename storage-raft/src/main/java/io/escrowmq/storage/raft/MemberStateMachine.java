package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.error.RaftException;
import org.jspecify.annotations.Nullable;

/**
 * The base of the JRaft state machines of members with and without a store. Records the first
 * failure.
 */
abstract class MemberStateMachine extends StateMachineAdapter {

  private final Runnable wakeUp;
  private volatile @Nullable Throwable failure;

  /** {@code wakeUp} signals a state change to other threads, and must not block. */
  MemberStateMachine(Runnable wakeUp) {
    this.wakeUp = wakeUp;
  }

  /** Returns the failure that requires this member to be reopened, or null. */
  final @Nullable Throwable failure() {
    return failure;
  }

  final void wakeUp() {
    wakeUp.run();
  }

  @Override
  public final void onError(RaftException e) {
    fail(e);
  }

  /**
   * Records a failure. Only the first is kept, because JRaft reports follow-up errors. Called on
   * JRaft's thread.
   */
  final void fail(Throwable e) {
    if (failure == null) {
      failure = e;
    }
    wakeUp.run();
  }
}
