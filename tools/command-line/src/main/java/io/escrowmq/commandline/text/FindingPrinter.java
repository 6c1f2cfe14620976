package io.escrowmq.commandline.text;

import io.escrowmq.spi.storage.OwnCommand;
import java.io.PrintWriter;
import tools.jackson.databind.JsonNode;

/** Prints a finding of the overview as a paragraph. */
public final class FindingPrinter {

  private FindingPrinter() {}

  /** Prints a finding that the named brokers report. */
  public static void print(JsonNode finding, String brokers, PrintWriter out) {
    JsonNode acknowledged = finding.path("acknowledged");
    String severity = finding.path("severity").asString().equals("ACT") ? "Urgent" : "Warning";
    out.printf(
        "%n%s on %s%s%n  %s%n  %s%n",
        acknowledged.isObject() ? "Acknowledged" : severity,
        brokers,
        finding.hasNonNull("since") ? ", since " + finding.path("since").asString() : "",
        finding.path("text").asString(),
        finding.path("command").asString());
    if (acknowledged.isObject()) {
      String author =
          acknowledged.path("at").asString() + " " + acknowledged.path("user").asString();
      out.println(
          "  "
              + TerminalText.singleLine(
                  author.strip() + ": " + acknowledged.path("note").asString()));
    } else if (finding.has("state")) {
      out.println(
          OwnCommand.in(
              "  Afterwards: ./mq finding acknowledge "
                  + finding.path("id").asString()
                  + " --note TEXT"));
    }
  }
}
