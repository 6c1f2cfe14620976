package io.escrowmq.tables.internal;

import java.util.UUID;

/** Generates the names of journals, and the random digits of keys. */
final class JournalRandomness {

  private static final int CHARACTERS = 12;

  private JournalRandomness() {}

  /** Returns 12 random hexadecimal digits. */
  static String name() {
    return UUID.randomUUID().toString().replace("-", "").substring(0, CHARACTERS);
  }
}
