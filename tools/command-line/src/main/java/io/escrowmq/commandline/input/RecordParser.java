package io.escrowmq.commandline.input;

import org.jspecify.annotations.Nullable;

/** Reads the records of one format. */
interface RecordParser {

  /**
   * Returns the next record; null at the end of the input.
   *
   * @throws InputException if the record is malformed
   */
  @Nullable MessageDraft next();

  /** Says how records become messages, once the first record has been read. */
  String interpretation();
}
