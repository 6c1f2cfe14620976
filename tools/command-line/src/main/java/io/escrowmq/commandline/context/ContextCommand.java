package io.escrowmq.commandline.context;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.databind.json.JsonMapper;

/**
 * {@code mq context}: saves and selects contexts, which are named servers with credentials, as in
 * kubectl. Contacts no server.
 */
@Command(
    name = "context",
    description = {
      "Manages contexts, which are named server addresses with credentials.",
      "The order of precedence is --context, MQ_CONTEXT, the current context. A"
          + " command with --server or --data uses no context."
    })
public final class ContextCommand extends ParentCommand {

  /** The environment variable that selects a context for one shell. */
  public static final String VARIABLE = "MQ_CONTEXT";

  @Spec private CommandSpec command;

  @Command(
      name = "set",
      description =
          "Creates a context, or updates the given options. An empty value clears an option.")
  int set(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ContextOptions options,
      @Option(names = "--use", description = "Also make the context the current one") boolean use)
      throws IOException {
    if (!name.matches("\\w[\\w.-]{0,63}")) {
      throw CliException.usage(
          "'" + name + "' cannot be the name of a context",
          "Use up to 64 letters, digits, dots, hyphens and underscores.");
    }
    ContextFile file = file();
    ServerContext context = options.applyTo(name, file.read().find(name));
    SavedContexts saved = file.update(all -> all.with(context));
    print("saved context " + context + " in " + file.path());
    if (use) {
      return use(name);
    }
    if (!name.equals(saved.current())) {
      print("Use it with --context " + name + ", or make it the current one: context use " + name);
    }
    return ExitCode.OK;
  }

  @Command(name = "use", description = "Makes a context the current one, in all your shells.")
  int use(@Parameters(paramLabel = "NAME") String name) throws IOException {
    SavedContexts saved = file().update(all -> all.withCurrent(all.require(name).name()));
    print("the current context is " + saved.require(name));
    warnOfVariable();
    return ExitCode.OK;
  }

  @Command(
      name = "unset",
      description = "Clears the current context, so that commands use this machine's server.")
  int unset() throws IOException {
    SavedContexts _ = file().update(all -> all.withCurrent(null));
    print("there is no current context");
    warnOfVariable();
    return ExitCode.OK;
  }

  @Command(name = "delete", description = "Deletes a context, with its saved secret.")
  int delete(@Parameters(paramLabel = "NAME") String name) throws IOException {
    SavedContexts _ = file().update(all -> all.without(all.require(name).name()));
    print("deleted context " + name);
    return ExitCode.OK;
  }

  @Command(
      name = "current",
      description = "Prints the context in use; exit code 3 if there is none.")
  int current() {
    SavedContexts saved = ContextFile.readIn(environment());
    String name =
        selected(saved)
            .orElseThrow(() ->
                new CliException(
                    ExitCode.NOT_FOUND,
                    "there is no current context",
                    "Choose one with './mq context use NAME'."));
    print(saved.require(name).name());
    return ExitCode.OK;
  }

  @Command(name = "list", description = "Lists the contexts, without secrets.")
  int list(@Option(names = "--json", description = "Print JSON, for scripts") boolean json) {
    SavedContexts saved = ContextFile.readIn(environment());
    String selected = selected(saved).orElse("");
    if (json) {
      List<Map<String, Object>> all =
          saved.contexts().stream().map(context -> fields(context, selected)).toList();
      print(new JsonMapper().writerWithDefaultPrettyPrinter().writeValueAsString(all));
      return ExitCode.OK;
    }
    ConsoleTable table = new ConsoleTable("", "NAME", "SERVER", "USER", "SECRET", "CA", "BROKER");
    for (ServerContext context : saved.contexts()) {
      table.row(
          context.name().equals(selected) ? "*" : "",
          context.name(),
          context.server(),
          cell(context.user()),
          context.secret() == null ? cell(context.secretFile()) : "saved",
          cell(context.ca()),
          cell(context.broker()));
    }
    table.print(out());
    return ExitCode.OK;
  }

  private static Map<String, Object> fields(ServerContext context, String selected) {
    return RestFields.of(
        "name", context.name(),
        "current", context.name().equals(selected),
        "server", context.server(),
        "user", context.user(),
        "secretSaved", context.secret() != null,
        "secretFile", context.secretFile(),
        "ca", context.ca(),
        "broker", context.broker());
  }

  private static String cell(@Nullable String value) {
    return Objects.requireNonNullElse(value, "-");
  }

  private Optional<String> selected(SavedContexts saved) {
    return environment().variable(VARIABLE).or(() -> Optional.ofNullable(saved.current()));
  }

  private void warnOfVariable() {
    environment()
        .variable(VARIABLE)
        .ifPresent(name -> print("In this shell, " + VARIABLE + " selects " + name + " instead."));
  }

  private void print(String text) {
    out().println(TerminalText.escape(text));
  }

  private CommandEnvironment environment() {
    return CommandEnvironment.of(command);
  }

  private ContextFile file() {
    return ContextFile.in(environment())
        .orElseThrow(() ->
            CliException.usage(
                "there is no folder for the contexts",
                "Set HOME or XDG_CONFIG_HOME to an absolute path."));
  }
}
