package io.escrowmq.saga;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import java.util.function.BooleanSupplier;

/**
 * The transactions of a step with checkpoints. EscrowMQ's Spring library uses this type;
 * applications do not.
 */
public interface CheckpointedTransactions extends LocalTransactions {

  /** Subscribes so that progress is reported only after a checkpoint. */
  Subscription listen(
      EscrowClient client,
      Listening listening,
      FailureHandler onFailure,
      Listener<Received> listener);

  /**
   * Runs the processing of a command on this thread.
   *
   * @param processing sends the reply, and returns false if the attempt has failed
   */
  void process(Received command, String stepId, BooleanSupplier processing);
}
