package io.escrowmq.test;

import java.util.Locale;

/** What a test can make fail. */
public enum Request {
  /** The server refuses a message: sending fails. */
  SEND,
  /** A commit or rollback does not reach the server: it has to ask. */
  DECISION;

  /** Its name in the server's language. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
