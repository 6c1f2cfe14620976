package io.escrowmq.spring.internal.sagas;

import io.escrowmq.light.Subscription;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.receiver.internal.GroupSession;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves a step in each session of its checkpoints. Used by the supervisor's thread. */
final class StepSubscriber implements CheckpointSupervisor.Subscriber {

  private final Function<GroupSession, Subscription> serve;
  private final Duration shutdownWait;
  private @Nullable Subscription current;

  StepSubscriber(Function<GroupSession, Subscription> serve, Duration shutdownWait) {
    this.shutdownWait = shutdownWait;
    this.serve = serve;
  }

  @Override
  public void subscribe(GroupSession session) {
    current = serve.apply(session);
  }

  @Override
  public void unsubscribe() {
    if (current != null) {
      current.close(shutdownWait);
      current = null;
    }
  }
}
