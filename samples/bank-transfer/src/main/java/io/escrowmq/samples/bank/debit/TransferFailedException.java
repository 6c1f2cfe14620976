package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.Transfer;
import java.io.Serial;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A transfer failed because the server accepted no message for it. No money was debited. */
public final class TransferFailedException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  TransferFailedException(Transfer transfer, Duration timeout, @Nullable Exception cause) {
    super(
        "Transfer "
            + transfer.id()
            + " was not made: the server accepted no message for it within "
            + timeout.toSeconds()
            + " s"
            + (cause == null ? "." : ": " + cause.getMessage()),
        cause);
  }
}
