package io.escrowmq.simulation.cluster;

/** The protocols by which a consumer gets each key's messages in order. */
public enum Receiving {
  /** Pulls with progress reports, as the light client does by default. */
  PULL,
  /** Pops with progress reports, which can bring several messages of a key. */
  POP,
  /** Pops of one message per key, each with its own acknowledgement, as over HTTP. */
  POP_WITH_RECEIPTS
}
