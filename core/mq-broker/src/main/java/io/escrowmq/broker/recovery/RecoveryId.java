package io.escrowmq.broker.recovery;

/** The id of a report: 16 hexadecimal digits. */
public record RecoveryId(String text) {

  static final int LENGTH = 16;

  /** Returns the id that {@link RecoveryLog#open} derives from the same arguments. */
  public static RecoveryId of(RecoveryKind kind, String subject, String occurrence) {
    return new RecoveryId(RecoveryRows.digest(kind.name(), subject, occurrence));
  }
}
