package io.escrowmq.journal;

import java.util.UUID;

/** Names that no other journal has. */
final class JournalRandomness {

  private static final int CHARACTERS = 12;

  private JournalRandomness() {}

  /** 12 letters and digits. */
  static String name() {
    return UUID.randomUUID().toString().replace("-", "").substring(0, CHARACTERS);
  }
}
