package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.Transfer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to make a transfer with one message. The client passes this object to the local
 * transaction, which runs on the sending thread, so no lock is needed.
 */
final class DebitAttempt {
  private final Transfer transfer;
  private boolean begun;
  private @Nullable DebitResult result;

  DebitAttempt(Transfer transfer) {
    this.transfer = transfer;
  }

  Transfer transfer() {
    return transfer;
  }

  /** Whether the half message was stored and the local transaction begun. */
  boolean begun() {
    return begun;
  }

  void begin() {
    begun = true;
  }

  /**
   * Returns the result of the local transaction, or null if it did not run or its outcome is
   * unknown.
   */
  @Nullable DebitResult result() {
    return result;
  }

  void endedWith(DebitResult newResult) {
    this.result = newResult;
  }
}
