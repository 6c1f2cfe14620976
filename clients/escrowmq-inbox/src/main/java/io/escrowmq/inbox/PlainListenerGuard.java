package io.escrowmq.inbox;

import io.escrowmq.light.internal.RunningCall;

/** Refuses an inbox in a listener of the light client that could not notice a restore. */
final class PlainListenerGuard {

  /** The light client is an optional dependency. */
  private static final boolean HAS_LIGHT_CLIENT =
      PlainListenerGuard.class.getResource("/io/escrowmq/light/EscrowClient.class") != null;

  private PlainListenerGuard() {}

  static void check() {
    if (HAS_LIGHT_CLIENT
        && RunningCall.current().filter(RunningCall::isUncheckpointed).isPresent()) {
      throw new IllegalStateException(
          "this listener has no checkpoints, so a restore of its database would lose messages unnoticed: subscribe with InboxReceiver.of(client, dataSource).listen(...), or accept that loss with Inbox.withoutCheckpoints()");
    }
  }
}
