package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of {@code --resume}: how far an interrupted {@code mq message send} has come.
 *
 * @param key the idempotency key of the run
 * @param stored the number of messages, counted from the first, that are stored
 * @param uncertain the number of messages after those that were sent without a result, and so may
 *     or may not be stored
 * @param checksum the CRC32C of the topic, the broker and the stored messages, which detects a
 *     resume with different input
 */
record ResumeToken(String key, long stored, long uncertain, long checksum) {

  /**
   * The pattern of an idempotency key. A matching key needs no quoting in a shell, and does not
   * look like an option.
   */
  static final String KEY = "\\w[\\w.-]{0,199}";

  private static final Pattern TEXT =
      Pattern.compile("(" + KEY + "):(\\d{1,10}):(\\d{1,10}):([0-9a-f]{8})");

  static ResumeToken parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw CliException.usage(
          "'" + text + "' is not a value of --resume",
          "Copy the whole value from the output of the run that stopped.");
    }
    return new ResumeToken(
        parts.group(1),
        Long.parseLong(parts.group(2)),
        Long.parseLong(parts.group(3)),
        Long.parseLong(parts.group(4), 16));
  }

  String text() {
    return key + ":" + stored + ":" + uncertain + ":" + HexFormat.of().toHexDigits((int) checksum);
  }
}
