package io.escrowmq.commandline.rest;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The option {@code --unmask} of a command and its subcommands, which {@link AdminApiClient} adds
 * to each request.
 */
public final class UnmaskOption {

  private static final String NAME = "--unmask";

  @Option(
      names = NAME,
      paramLabel = "REASON",
      scope = ScopeType.INHERIT,
      description =
          "Show and search masked fields and error texts; needs the role unmask, and is audited")
  @Nullable String reason;

  /** Returns the path with the command's reason, if it has one. */
  static String addTo(String path, CommandSpec command) {
    return Optional.ofNullable(command.findOption(NAME))
        .<String>map(OptionSpec::getValue)
        .map(it -> path + (path.contains("?") ? "&" : "?") + "unmask=" + AdminApiClient.encode(it))
        .orElse(path);
  }
}
