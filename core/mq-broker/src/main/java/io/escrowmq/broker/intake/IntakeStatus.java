package io.escrowmq.broker.intake;

import io.escrowmq.spi.storage.IntakeFigures;
import java.util.Optional;

/**
 * The state of an intake table, for findings and metrics.
 *
 * @param figures during a stall, the last counts and the highest age that a row can have
 */
public record IntakeStatus(String name, IntakeFigures figures, Optional<TableStall> stall) {
  /** Returns the name that distinguishes the intake from outboxes. */
  public String label() {
    return "intake:" + name;
  }
}
