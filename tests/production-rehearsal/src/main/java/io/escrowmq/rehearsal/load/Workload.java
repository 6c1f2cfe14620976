package io.escrowmq.rehearsal.load;

import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * An application that sends at a steady pace, and knows the effects to expect. It begins paused.
 */
interface Workload {
  String name();

  void resume();

  /** Returns when no send is in progress. */
  void pause();

  /** Returns a condition that holds once work that began after this call has taken effect. */
  BooleanSupplier progressFromNow();

  /** Marks the ledgers of messages that no relay sends again after a loss. */
  default List<LedgerMark> markLedgers() {
    return List.of();
  }

  /** The result is meaningful only while the workload is paused. */
  List<Recount> recount();
}
