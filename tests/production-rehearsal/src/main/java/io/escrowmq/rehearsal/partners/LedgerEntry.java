package io.escrowmq.rehearsal.partners;

/** A row of a bank's table {@code entry} or {@code outcome}. A withdrawal has negative cents. */
record LedgerEntry(PartnerBank bank, String orderId, Kind kind, String owner, long cents) {
  enum Kind {
    DEBIT,
    CREDIT,
    DO,
    UNDO,
    COMPLETE,
    UNDONE
  }

  static LedgerEntry outcome(PartnerBank bank, String orderId, boolean complete) {
    return new LedgerEntry(bank, orderId, complete ? Kind.COMPLETE : Kind.UNDONE, "", 0);
  }

  LedgerEntry undo() {
    return new LedgerEntry(bank, orderId, Kind.UNDO, owner, -cents);
  }
}
