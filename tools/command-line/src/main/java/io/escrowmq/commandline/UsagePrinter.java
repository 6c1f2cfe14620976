package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.json.reader.SpellingSuggestions;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints usage errors with a suggestion. */
final class UsagePrinter {

  /** Words that other tools use for the same action; the preferred word is first. */
  private static final List<List<String>> SYNONYMS =
      List.of(
          List.of("show", "describe", "get", "info", "inspect"),
          List.of("delete", "remove", "rm", "del"),
          List.of("list", "ls"),
          List.of("create", "add", "new", "set"),
          List.of("update", "set", "alter", "edit", "change"),
          List.of("send", "produce", "publish"),
          List.of("dead-letter", "dlq"),
          List.of("tx", "transaction", "transactions"),
          List.of("--preview", "--dry-run"));

  private UsagePrinter() {}

  /** Prints a usage error in a few lines, and returns the exit code. */
  static int printError(ParameterException error, PrintWriter err) {
    CommandSpec command = error.getCommandLine().getCommandSpec();
    String word =
        error instanceof UnmatchedArgumentException it && !it.getUnmatched().isEmpty()
            ? it.getUnmatched().getFirst().split("=", 2)[0]
            : "";
    boolean isOption = word.startsWith("-");
    List<String> known = isOption ? optionNames(command) : commandNames(command);
    boolean isCommand = !word.isEmpty() && !isOption && !known.isEmpty();
    String cause =
        isCommand ? "unknown command '" + word + "'" : String.valueOf(error.getMessage());
    err.println("mq: " + TerminalText.escape(cause));
    suggestion(word, known).ifPresent(it -> err.println("    Did you mean '" + it + "'?"));
    err.println("    See '" + command.qualifiedName() + " --help'.");
    return ExitCode.USAGE;
  }

  private static Optional<String> suggestion(String word, List<String> known) {
    return SYNONYMS.stream()
        .filter(it -> it.contains(word))
        .flatMap(List::stream)
        .filter(known::contains)
        .findFirst()
        .or(() -> word.isEmpty() ? Optional.empty() : SpellingSuggestions.nearest(word, known));
  }

  private static List<String> optionNames(CommandSpec command) {
    return command.options().stream()
        .filter(it -> !it.hidden())
        .flatMap(it -> Stream.of(it.names()))
        .toList();
  }

  private static List<String> commandNames(CommandSpec command) {
    List<String> names = new ArrayList<>(ParentCommand.visibleSubcommands(command));
    if (command.userObject() instanceof Cli) {
      names.add("server");
      names.addAll(CompletionCommand.OF_SCRIPT);
      names.addAll(CompletionCommand.OF_SOURCE_TREE);
    }
    return names;
  }
}
