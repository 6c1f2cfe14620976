package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.OptionParsing;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/** The command {@code mq storage check}: its options and its exit code. */
@Command(
    name = "mq storage check",
    description = {
      "Checks that the jdbc engine works on your database: runs the engine's contract tests"
          + " in an empty schema, and compares the engine's throughput with a bare insert loop."
          + " Needs no privileges outside that schema, and leaves it empty.",
      "With --storage, runs the contract tests on temporary stores of a plug-in's engine.",
      "Exit code 0 means that every test passed. See docs/operating/storage-check.md."
    },
    sortOptions = false)
final class CheckCommand implements Callable<Integer> {

  @Spec private CommandSpec spec;

  @Mixin private final TargetOptions targetOptions = new TargetOptions();

  @Option(
      names = "--only",
      paramLabel = "SUITE",
      split = ",",
      completionCandidates = SuiteNames.class,
      description = "Only these suites: ${COMPLETION-CANDIDATES}.")
  private List<String> only = List.of();

  @Option(
      names = "--skip",
      paramLabel = "SUITE",
      split = ",",
      description = "All suites but these.")
  private List<String> skip = List.of();

  @Option(
      names = "--time-limit",
      paramLabel = "TIME",
      description = "After this time the check stops, and counts as not passed (${DEFAULT-VALUE}).")
  private String timeLimit = "1h";

  @Option(
      names = "--measure",
      paramLabel = "TIME",
      description = "How long each rate is measured (${DEFAULT-VALUE}).")
  private String measure = "6s";

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Where the full report goes (storage-check-DATE-TIME.txt).")
  private @Nullable Path reportFile;

  @Option(names = "--clean", description = "Only removes the tables that a killed check left.")
  private boolean clean;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this text.")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  /**
   * Collects unknown arguments. Otherwise picocli would print them in its error, and one may be a
   * password.
   */
  @Unmatched private List<String> unmatched = new ArrayList<>();

  private final TimeSource time;

  CheckCommand(TimeSource time) {
    this.time = time;
  }

  @Override
  public Integer call() {
    refuseUnmatched();
    if (targetOptions.namesPlugin()) {
      return checkPlugin();
    }
    CheckTarget target = OptionParsing.parse(spec, targetOptions::target);
    CheckRun.Plan plan = plan(SuiteNames.all());
    CommandLine line = spec.commandLine();
    try (CheckSqlSession session = CheckSqlSession.connect(target, time)) {
      CheckedSchema schema = CheckedSchema.find(session);
      if (clean) {
        line.getOut().println(CheckRun.clean(schema, line.getErr()));
        return ExitCode.OK;
      }
      CheckReport report =
          new CheckReport(line.getOut(), line.getErr(), reportFile, target::maskSecrets);
      return new CheckRun(schema, plan, report).run() ? ExitCode.OK : ExitCode.FAILED;
    }
  }

  private int checkPlugin() {
    CommandLine line = spec.commandLine();
    for (String option : List.of("--url", "--user", "--password-file", "--measure", "--clean")) {
      if (line.getParseResult().hasMatchedOption(option)) {
        throw new ParameterException(
            line, option + " applies only to jdbc; pass the settings of a plug-in with --set");
      }
    }
    CheckRun.Plan plan = plan(SuiteNames.ofKit());
    PluginTarget target = OptionParsing.parse(spec, targetOptions::pluginTarget);
    CheckReport report =
        new CheckReport(line.getOut(), line.getErr(), reportFile, target::maskSecrets);
    return new PluginCheckRun(target, plan, report, time).run() ? ExitCode.OK : ExitCode.FAILED;
  }

  private CheckRun.Plan plan(List<String> offered) {
    return OptionParsing.parse(
        spec,
        () ->
            new CheckRun.Plan(
                SuiteNames.chosen(offered, only, skip),
                offered.size(),
                duration("--time-limit", timeLimit),
                duration("--measure", measure)));
  }

  private void refuseUnmatched() {
    if (!unmatched.isEmpty()) {
      String first = unmatched.getFirst();
      throw new ParameterException(
          spec.commandLine(),
          first.startsWith("--")
              ? "Unknown option " + first.replaceFirst("=.*", "")
              : "Unexpected argument; it is not shown, because it may be a password");
    }
  }

  private static Duration duration(String option, String text) {
    Duration duration;
    try {
      duration = DurationParser.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(option + ": " + e.getMessage(), e);
    }
    if (!duration.isPositive() || duration.toDays() > 365) {
      throw new IllegalArgumentException(option + " must be more than 0 and at most 365d");
    }
    return duration;
  }
}
