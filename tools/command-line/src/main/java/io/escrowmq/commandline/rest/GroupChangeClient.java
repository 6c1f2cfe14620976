package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** The requests that can lose a group's unfinished messages, each bound to its preview. */
public record GroupChangeClient(AdminApiClient api, ConfirmationOption confirmation, String path) {

  /** Changes the settings, and asks for a confirmation only on the server's request. */
  public JsonNode update(String group, Map<String, Object> body) {
    try {
      return api.send("PUT", path, body);
    } catch (CliException e) {
      if (!e.errorCode().equals("CONFIRMATION_REQUIRED")) {
        throw e;
      }
    }
    JsonNode kept = confirmation.prompts() ? previewDeletion() : MissingNode.getInstance();
    confirmation.require(
        "let retention delete the %s unfinished messages of %s, and later ones, once they expire?"
            .formatted(kept.path("messages"), group),
        "nothing was changed, because retention would delete the unfinished messages that "
            + group
            + " keeps");
    return send("PUT", kept, null, body);
  }

  public JsonNode previewDeletion() {
    return api.send("DELETE", path + "?preview=true", null);
  }

  /** Deletes the group, after the user has confirmed this preview. */
  public void delete(JsonNode preview, @Nullable String reason) {
    awaitUnused(preview.path("inUseForMs").asLong(0));
    JsonNode _ = send("DELETE", preview, reason, null);
  }

  private JsonNode send(
      String method, JsonNode preview, @Nullable String reason, @Nullable Object body) {
    Map<String, Object> query =
        RestFields.of("version", preview.path("version").asString(null), "reason", reason);
    return confirmation.withLimit(
        preview.path("messages").asLong(0),
        expected -> {
          query.put("expected", expected);
          return api.send(method, path + AdminApiClient.queryString(query), body);
        });
  }

  /**
   * Waits until the last request of a stopped consumer has expired, or a further request arrives.
   */
  private void awaitUnused(long inUseForMs) {
    if (inUseForMs > 0) {
      api.err()
          .println(
              "mq: waiting up to %s s to see whether the group's consumers have stopped"
                  .formatted(Math.ceilDiv(inUseForMs, 1_000)));
      api.err().flush();
    }
    long beforeMs = Long.MAX_VALUE;
    long leftMs = inUseForMs;
    while (leftMs > 0 && leftMs < beforeMs) {
      TimeSource.system().sleep(Duration.ofSeconds(1));
      beforeMs = leftMs;
      leftMs = previewDeletion().path("inUseForMs").asLong(0);
    }
  }
}
