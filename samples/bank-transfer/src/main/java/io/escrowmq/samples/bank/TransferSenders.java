package io.escrowmq.samples.bank;

import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.debit.DebitResult;
import io.escrowmq.samples.bank.debit.DebitService;
import io.escrowmq.samples.bank.debit.TransferFailedException;
import io.escrowmq.samples.demo.DemoFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Simulates the customers of the debit service: a pool of threads, each of which makes one transfer
 * at a time.
 */
final class TransferSenders implements AutoCloseable {
  private static final int THREADS = 8;
  private static final Duration TRANSFER_TIMEOUT = Duration.ofMinutes(5);

  private final DebitService service;
  private final TransferTracker transferTracker;
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);

  TransferSenders(DebitService service, TransferTracker transferTracker) {
    this.service = service;
    this.transferTracker = transferTracker;
  }

  /** Submits the transfers and returns immediately. */
  List<Future<?>> submit(List<PlannedTransfer> transfers) {
    List<Future<?>> pendingTransfers = new ArrayList<>(transfers.size());
    for (PlannedTransfer planned : transfers) {
      pendingTransfers.add(threads.submit(() -> make(planned.transfer())));
    }
    return pendingTransfers;
  }

  private Void make(Transfer transfer) throws TransferFailedException, InterruptedException {
    DebitResult result = service.transfer(transfer, TRANSFER_TIMEOUT);
    if (result == DebitResult.REFUSED) {
      transferTracker.rolledBack(transfer);
    }
    transferTracker.attempted();
    return null;
  }

  /** Waits until all submitted transfers have finished. */
  static void await(List<Future<?>> pendingTransfers) throws InterruptedException {
    for (Future<?> order : pendingTransfers) {
      try {
        order.get();
      } catch (ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        throw new DemoFailure(
            String.valueOf(cause.getMessage()),
            "Check that the server is running and reachable; the client's log is with the"
                + " other logs.",
            cause);
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
