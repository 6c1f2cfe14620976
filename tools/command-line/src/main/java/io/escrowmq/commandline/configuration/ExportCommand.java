package io.escrowmq.commandline.configuration;

import io.escrowmq.commandline.rest.AdminApiClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Prints the server's configuration file. */
@Command(
    name = "export",
    description =
        "Prints topics, groups, quotas, check-back rules and permissions as YAML, without secrets.")
public final class ExportCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();

  @Option(names = "--roles", description = "Include the users' roles")
  boolean roles;

  @Override
  public Integer call() {
    JsonNode file = api.get(FileOptions.PATH + (roles ? "?roles=true" : ""));
    file.path("notes").forEach(note -> api.err().println("warning: " + note.asString()));
    return api.print(file, _ -> write(file.path("yaml").asString()));
  }

  /**
   * Writes UTF-8 in every locale, and reports a failure, because a truncated file could later prune
   * objects.
   */
  private void write(String yaml) {
    try {
      api.environment().out().write(yaml.getBytes(StandardCharsets.UTF_8));
      api.environment().out().flush();
    } catch (IOException e) {
      throw api.environment()
          .outputFailure(
              "cannot write the configuration: " + e.getMessage(),
              "Discard the incomplete file, and export again.");
    }
  }
}
