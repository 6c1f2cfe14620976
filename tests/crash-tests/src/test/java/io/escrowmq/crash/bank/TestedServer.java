package io.escrowmq.crash.bank;

import io.escrowmq.crash.bank.BankFinalState.Decided;
import java.util.List;
import java.util.Optional;

/** The message server under test. Another thread may call the query methods. */
interface TestedServer extends AutoCloseable {

  /** Returns the server's name for the report. */
  String title();

  String nameServer();

  /** Returns the fault-injecting proxy between clients and this server, if there is one. */
  default Optional<FaultInjectingProxy> network() {
    return Optional.empty();
  }

  /** SIGKILL, and a new process on the same files and ports; returns when it serves again. */
  void killAndRestart();

  void pause();

  void resume();

  /** Whether the server supports {@link #isHeld}, {@link #undecided} and {@link #decided}. */
  boolean hasRegister();

  /**
   * Whether the server lists the transaction as undecided.
   *
   * @return empty if the server is unavailable
   */
  Optional<Boolean> isHeld(String txId);

  /**
   * Returns the keys of up to 100 undecided transactions.
   *
   * @return empty if the server is unavailable
   */
  Optional<List<String>> undecided();

  /** All records of decisions; empty if the server keeps none. */
  Optional<List<Decided>> decided();

  @Override
  void close();
}
