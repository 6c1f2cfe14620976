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

  /**
   * Returns a phrase for the user that says how the input is read, such as "each line is a body".
   * Valid after the first record has been read.
   */
  String interpretation();
}
