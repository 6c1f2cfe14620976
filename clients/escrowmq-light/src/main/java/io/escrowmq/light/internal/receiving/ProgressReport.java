package io.escrowmq.light.internal.receiving;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The content of one request {@code REPORT_PROGRESS}.
 *
 * @param entries in the order of their offsets
 */
record ProgressReport(
    Step step, long sequence, long position, boolean keyWaits, List<Entry> entries) {

  static final int MAX_ENTRIES = 1_024;

  enum Step {
    ACQUIRE,
    CONTINUE,
    RELEASE,
    LEASES
  }

  /**
   * The outcome of one message.
   *
   * @param stopsKey whether the reader must not fetch until the broker has this entry
   */
  record Entry(long offset, String key, ReportedOutcome outcome, boolean stopsKey) {}

  byte[] body() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Entry entry : entries) {
      ReportedOutcome outcome = entry.outcome();
      out.write(outcome.kind().code);
      out.writeBytes(
          ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(entry.offset())
              .putLong(outcome.delayMs())
              .array());
      write(out, entry.key());
      write(out, outcome.failure().exceptionClass());
      write(out, outcome.failure().exceptionMessage());
    }
    return out.toByteArray();
  }

  private static void write(ByteArrayOutputStream out, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
    out.writeBytes(bytes);
  }
}
