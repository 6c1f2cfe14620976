package io.escrowmq.broker.layouts;

/**
 * A topic's layout in memory.
 *
 * @param switching whether a new layout is being applied
 */
record LayoutState(LayoutRow row, LateMessages late, boolean switching) {

  static final LayoutState INITIAL = new LayoutState(LayoutRow.initial(), LateMessages.NONE, false);

  boolean isSettled() {
    return !switching && row.isSettled();
  }
}
