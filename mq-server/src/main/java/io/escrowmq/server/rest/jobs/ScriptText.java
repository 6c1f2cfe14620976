package io.escrowmq.server.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.server.rest.ApiException;
import org.jspecify.annotations.Nullable;

/** Validates the script of a request. */
final class ScriptText {
  private static final int MAX_BYTES = 64 << 10;

  private ScriptText() {}

  /**
   * Returns the script without a byte-order mark and with Unix line ends, so that saving the script
   * in another editor does not create a new version of the job.
   */
  static String normalize(@Nullable String script) {
    if (script == null || script.isBlank()) {
      throw ApiException.invalid("The script is empty", "Send the SQL text as 'script'.");
    }
    JsonRequests.requireUnicode("script", script);
    String text = script.replaceFirst("^\uFEFF", "").replaceAll("\r\n?", "\n");
    if (text.getBytes(UTF_8).length > MAX_BYTES) {
      throw ApiException.invalid(
          "The script is larger than 64 KiB", "Split the script into several jobs.");
    }
    return text;
  }
}
