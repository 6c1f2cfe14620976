package io.escrowmq.light;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the number and the total size of a client's unacknowledged messages with one budget of
 * slots. A slot stands for a share of 32 MiB, and each message takes a minimum number of slots. The
 * adaptive limit lowers that minimum while brokers acknowledge quickly, so a slow broker gets no
 * backlog that would time out. Thread-safe.
 */
final class InFlightLimit {

  /** The time between two calls of {@link #adapt}. */
  static final long INTERVAL_MS = 100;

  private static final int MAX_BYTES = 32 << 20;

  /** A raised limit allows about the messages that the brokers acknowledge in this time. */
  private static final long MAX_BACKLOG_MS = 500;

  private final int minMessages;
  private final int slots;
  private final int slotBytes;
  private final AtomicLong acknowledged = new AtomicLong();
  private volatile int minSlots;
  private long sustainedMessages;

  private InFlightLimit(int minMessages, int maxMessages) {
    this.minMessages = minMessages;
    this.slots = maxMessages;
    this.slotBytes = MAX_BYTES / maxMessages;
    this.minSlots = maxMessages / minMessages;
  }

  static InFlightLimit adaptive() {
    return new InFlightLimit(8_192, 65_536);
  }

  static InFlightLimit fixed(int messages) {
    return new InFlightLimit(messages, messages);
  }

  /** Returns the whole budget, which never changes. */
  int slots() {
    return slots;
  }

  /** Returns how many small messages fit into the budget at present. */
  int messages() {
    return slots / minSlots;
  }

  /** Returns the slots that a message of this size takes if its send starts at present. */
  int slotsFor(int bytes) {
    return Math.max(minSlots, Math.min(slots, 1 + bytes / slotBytes));
  }

  void acknowledged(int messages) {
    acknowledged.addAndGet(messages);
  }

  /**
   * Sets the limit from the acknowledgements since the previous call. The limit falls gradually,
   * because a broker that commits large groups acknowledges nothing in some intervals.
   */
  synchronized void adapt() {
    long latest = Math.min(2L * slots, acknowledged.getAndSet(0) * MAX_BACKLOG_MS / INTERVAL_MS);
    sustainedMessages = Math.max(latest, sustainedMessages * 4 / 5);
    long messages = Math.max(minMessages, sustainedMessages);
    minSlots = (int) ((slots + messages - 1) / messages);
  }
}
