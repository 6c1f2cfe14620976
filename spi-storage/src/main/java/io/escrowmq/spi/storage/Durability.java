package io.escrowmq.spi.storage;

/** The guarantee that a write has when its receipt arrives. Ordered from weakest to strongest. */
public enum Durability {
  /** In the operating system's page cache: survives kill -9 of the server, not a power cut. */
  WRITTEN,
  /** Synced to the device, in one sync with concurrent writes (group commit). */
  DURABLE,
  /** Durable on a quorum of replicas. Engines without replicas reject this level when they open. */
  REPLICATED
}
