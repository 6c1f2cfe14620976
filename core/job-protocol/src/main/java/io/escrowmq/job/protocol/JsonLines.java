package io.escrowmq.job.protocol;

import java.io.IOException;
import java.io.OutputStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes and parses the messages on a child process's standard input and output: one JSON object in
 * each line.
 */
public final class JsonLines {
  private static final JsonMapper JSON = new JsonMapper();

  private JsonLines() {}

  /** Writes and flushes one message. The caller must not write to the stream concurrently. */
  public static void write(OutputStream out, Object message) throws IOException {
    out.write(JSON.writeValueAsBytes(message));
    out.write('\n');
    out.flush();
  }

  public static String format(Object message) {
    return JSON.writeValueAsString(message);
  }

  public static <T> T parse(String line, Class<T> type) {
    return JSON.readValue(line, type);
  }
}
