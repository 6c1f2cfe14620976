package io.escrowmq.commandline.configuration;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** Shows the differences between a configuration file and the server. */
@Command(
    name = "diff",
    description = "Validates a configuration file, and shows the changes that 'apply' would make.")
public final class DiffCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();
  @Mixin FileOptions file = new FileOptions();

  @Option(names = "--exit-code", description = "Exit with 1 if there are differences")
  boolean exitCode;

  @Override
  public Integer call() {
    JsonNode diff =
        api.send("POST", FileOptions.PATH + "/comparisons", file.request(api.environment()));
    api.print(diff, out -> DiffPrinter.print(diff, out));
    return exitCode && !diff.path("changes").isEmpty() ? ExitCode.FAILED : ExitCode.OK;
  }
}
