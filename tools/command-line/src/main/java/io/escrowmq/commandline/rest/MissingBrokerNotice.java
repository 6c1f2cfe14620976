package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.ExitCode;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/**
 * Reports each broker that is missing from a command's responses once, and derives the exit code.
 */
public final class MissingBrokerNotice {
  private final Set<String> brokers = new HashSet<>();
  private boolean tolerated;

  void note(JsonNode answer, Consumer<String> warning) {
    for (JsonNode broker : answer.path("missingBrokers")) {
      if (brokers.add(broker.asString())) {
        warning.accept("broker " + broker.asString() + " did not respond");
      }
    }
  }

  /** Keeps the exit code 0, for the commands whose released versions succeed without a broker. */
  public void tolerate() {
    tolerated = true;
  }

  public int exitCode() {
    return tolerated || brokers.isEmpty() ? ExitCode.OK : ExitCode.INCOMPLETE;
  }
}
