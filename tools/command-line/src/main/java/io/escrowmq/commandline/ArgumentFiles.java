package io.escrowmq.commandline;

import java.io.File;
import java.io.PrintWriter;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Decides whether {@code @FILE} stands for the arguments in that file. A body or a key may begin
 * with {@code @}, so files are read only if the command is invalid as typed.
 */
final class ArgumentFiles {

  /** The labels and options whose values are strings, but never begin with {@code @}. */
  private static final Set<String> NOT_FREE_TEXT =
      Set.of(
          "ACTION",
          "ADDRESS",
          "AGE",
          "APP",
          "DATE",
          "DURATION",
          "GROUP",
          "HANDLE",
          "HOST:PORT",
          "JSON",
          "LETTER",
          "RESOURCE",
          "ROLE",
          "SITE",
          "SIZE",
          "TIME",
          "TOKEN",
          "TOPIC",
          "URL",
          "--broker",
          "--context",
          "--execute",
          "--set");

  private ArgumentFiles() {}

  /** Turns picocli's expansion on or off, and warns of an existing file that is not read. */
  static void configure(CommandLine parser, PrintWriter err, String... args) {
    parser.setExpandAtFiles(false);
    List<String> files = Stream.of(args).filter(ArgumentFiles::namesFile).toList();
    if (files.isEmpty() || isValidAsTyped(parser, files, args)) {
      files.forEach(it ->
          err.printf(
              "mq: %s is taken as text, and that file is not read; to pass its content, write \"$(cat FILE)\"%n",
              it));
    } else {
      parser.setExpandAtFiles(true);
    }
  }

  private static boolean namesFile(String argument) {
    if (!argument.startsWith("@") || argument.startsWith("@@")) {
      return false;
    }
    File file = new File(argument.substring(1));
    return file.exists() && !file.isDirectory();
  }

  private static boolean isValidAsTyped(CommandLine parser, List<String> files, String... args) {
    try {
      return parser.parseArgs(args).asCommandLineList().stream()
          .flatMap(command -> command.getParseResult().matchedArgs().stream())
          .filter(it -> it.originalStringValues().stream().anyMatch(files::contains))
          .allMatch(ArgumentFiles::isFreeText);
    } catch (ParameterException _) {
      return false;
    }
  }

  private static boolean isFreeText(ArgSpec argument) {
    return !NOT_FREE_TEXT.contains(argument.paramLabel())
        && (argument instanceof OptionSpec option
            ? !NOT_FREE_TEXT.contains(option.longestName())
            : !argument.paramLabel().equals("NAME")); // of a job or a context
  }
}
