package io.escrowmq.benchmarks.transfer;

/** One way to carry a transfer from its debit to its credit. Thread-safe. */
@FunctionalInterface
interface TransferService extends AutoCloseable {

  /** Commits the debit. The credit may follow on another thread. */
  void pay(BankTransfer transfer);

  @Override
  default void close() throws Exception {}
}
