package io.escrowmq.broker.recovery;

/** The cause of a recovery event. */
public enum RecoveryKind {
  /** The broker's store went back in time. */
  BROKER_REWOUND,
  /** The database of a receiving application went back in time. */
  RECEIVER_REWOUND,
  /** The database of a sending application went back in time. */
  SENDER_REWOUND,
  /** A copy of a database or of a cluster was refused. */
  COPY_REFUSED
}
