package io.escrowmq.benchmarks.transfer;

import java.util.Locale;

/**
 * The steps from the hand-written side to the product. Each rung is a whole transfer that differs
 * from the previous rung in one part.
 */
enum Rung {
  /** The side {@code kafka}. */
  HAND_WRITTEN,
  /** {@code escrow_inbox} replaces the minimal inbox, with a message id and a content hash. */
  INBOX_TABLE,
  /** {@code escrow_outbox} replaces the minimal outbox. */
  OUTBOX_TABLE,
  /** The light client and an EscrowMQ server replace Kafka's clients and broker. */
  CLIENT,
  /** {@code OutboxRelay} replaces the hand-written relay. */
  RELAY,
  /** The relay keeps its sent batches. */
  KEPT_BATCHES,
  /** {@code PayloadConverter} replaces the plain JSON mapper, and messages get type headers. */
  CONVERSION,
  /** {@code EscrowTemplate} joins the transaction, and replaces the hand-written insert. */
  SEND_HOOKS,
  /** An {@code EscrowListener} method with {@code once = false} receives the messages. */
  CONTAINER,
  /** The starter's transaction with its inbox row replaces the hand-written transaction. */
  LISTENER_HOOKS,
  /** The listener writes checkpoints. This is the side {@code outbox}. */
  CHECKPOINTS,
  /** The application has an {@code ObservationRegistry}, which neither compared side has. */
  OBSERVATIONS;

  /** The rung that equals the side {@code outbox}. */
  static final Rung PRODUCT = CHECKPOINTS;

  /** Whether this rung has the part that another rung introduces. */
  boolean includes(Rung other) {
    return compareTo(other) >= 0;
  }

  /** Returns the name in the output, which also names the rung's topic. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
