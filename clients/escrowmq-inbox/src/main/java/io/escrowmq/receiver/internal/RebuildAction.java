package io.escrowmq.receiver.internal;

/** Clears a group's data for a rebuild. */
@FunctionalInterface
public interface RebuildAction {

  /** Runs {@link RebuildRows#clear} with the application's action in a transaction, and commits. */
  void run(RebuildRows rows) throws Exception;
}
