package io.escrowmq.spi.protocol.outbox;

/** Whether a relay still reports for a source. The names are part of the wire format. */
public enum SourceUse {
  FREE,
  /** A relay has reported recently, and may have stopped since. */
  UNDECIDED,
  IN_USE
}
