package io.escrowmq.rehearsal.partners;

/** A row of a bank's table {@code entry} or {@code outcome}. A withdrawal has negative cents. */
record Effect(Partner bank, String orderId, Kind kind, String owner, long cents) {
  enum Kind {
    DEBIT,
    CREDIT,
    DO,
    UNDO,
    COMPLETE,
    UNDONE
  }

  static Effect outcome(Partner bank, String orderId, boolean complete) {
    return new Effect(bank, orderId, complete ? Kind.COMPLETE : Kind.UNDONE, "", 0);
  }

  Effect undo() {
    return new Effect(bank, orderId, Kind.UNDO, owner, -cents);
  }
}
