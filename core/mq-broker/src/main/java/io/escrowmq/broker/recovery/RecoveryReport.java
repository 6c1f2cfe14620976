package io.escrowmq.broker.recovery;

/**
 * One observation of a rewind or of a copy. Times are milliseconds since the epoch.
 *
 * @param subject the store that went back or was copied; empty for the broker's store, unless that
 *     is another database than home
 * @param name describes a subject that is an id; otherwise empty
 * @param fromMs the time of the last surviving write; 0 if unknown
 * @param toMs the latest time at which a write may have been lost
 */
public record RecoveryReport(
    RecoveryId id,
    RecoveryKind kind,
    String subject,
    String name,
    long fromMs,
    long toMs,
    long noticedAtMs) {

  /** The subject of a restored sender whose transactions are in the broker's home database. */
  public static final String HOME_INTAKE = "escrow_intake";
}
