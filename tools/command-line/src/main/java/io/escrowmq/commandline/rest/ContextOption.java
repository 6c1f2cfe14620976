package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.context.ContextCommand;
import io.escrowmq.commandline.context.ContextFile;
import io.escrowmq.commandline.context.SavedContexts;
import io.escrowmq.commandline.context.ServerContext;
import io.escrowmq.commandline.text.TerminalText;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/**
 * Selects the context (a saved server and user) that a command uses. The contexts are read once,
 * when they are first needed.
 */
final class ContextOption {

  @Option(
      names = "--context",
      paramLabel = "NAME",
      description = "A saved server and user; default: MQ_CONTEXT, otherwise the current context")
  @Nullable String name;

  private boolean resolved;
  private Optional<ServerContext> context = Optional.empty();

  Optional<ServerContext> of(CommandSpec command) {
    if (!resolved) {
      context = select(command);
      resolved = true;
    }
    return context;
  }

  private Optional<ServerContext> select(CommandSpec command) {
    CommandEnvironment environment = CommandEnvironment.of(command);
    ParseResult options = command.commandLine().getParseResult();
    boolean namesServer =
        options.hasMatchedOption("--server") || options.hasMatchedOption("--data");
    if (name != null && namesServer) {
      throw CliException.usage(
          "--context cannot be combined with --server or --data",
          "Use one of them: a context's secret is sent only to that context's server.");
    }
    if (namesServer) {
      return Optional.empty();
    }
    SavedContexts saved = ContextFile.readIn(environment);
    Optional<ServerContext> selected =
        Optional.ofNullable(name)
            .or(() -> environment.variable(ContextCommand.VARIABLE))
            .or(() -> Optional.ofNullable(saved.current()))
            .map(saved::require);
    // Prints an implicitly selected context, because the command line does not show which server
    // the command is about to change.
    if (name == null && selected.isPresent() && environment.isTerminal(StandardStream.ERR)) {
      command.commandLine().getErr().println(TerminalText.escape("context " + selected.get()));
    }
    return selected;
  }
}
