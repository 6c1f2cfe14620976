package io.escrowmq.journal;

import java.util.UUID;

/** Generates unique names for journals. */
final class JournalRandomness {

  private static final int CHARACTERS = 12;

  private JournalRandomness() {}

  /** Returns 12 random letters and digits. */
  static String name() {
    return UUID.randomUUID().toString().replace("-", "").substring(0, CHARACTERS);
  }
}
