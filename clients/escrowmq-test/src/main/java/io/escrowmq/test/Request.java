package io.escrowmq.test;

import java.util.Locale;

/** The kinds of requests that a test can make fail. */
public enum Request {
  /** The server rejects a message, so the send fails. */
  SEND,
  /** A commit or rollback does not reach the server, which then has to check back. */
  DECISION;

  /** Returns the name in the server's test commands. */
  String commandName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
