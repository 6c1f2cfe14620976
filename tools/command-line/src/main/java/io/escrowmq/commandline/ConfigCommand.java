package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.machine.InstalledDefaults;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.server.settings.HostNameDiagnostics;
import io.escrowmq.server.settings.SecretFiles;
import io.escrowmq.server.settings.SettingsCatalog;
import io.escrowmq.server.settings.SettingsReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.json.JsonMapper;

@Command(name = "config", description = "Checks the settings of a server, and creates its secrets.")
final class ConfigCommand extends ParentCommand {

  private static final String HIDDEN = "(hidden)";

  @Command(
      name = "check",
      description =
          "Prints the effective settings of a server started here, with the source of each,"
              + " followed by all problems. Exit code 1 if the server would not start.")
  int check(
      @Parameters(
              arity = "0..1",
              paramLabel = "FILE",
              description = "Settings file; default: the file of this installation")
          @Nullable Path file,
      @Option(names = "--all", description = "Also print the settings that have their defaults")
          boolean all,
      @Option(names = "--json", description = "Print JSON, for scripts") boolean json) {
    SettingsReport report =
        SettingsReport.of(
            InstalledDefaults.existing(file == null ? InstalledDefaults.settings() : file));
    PrintWriter out = out();
    if (json) {
      out.println(
          new JsonMapper()
              .writerWithDefaultPrettyPrinter()
              .writeValueAsString(
                  Map.of(
                      "settings", report.set().stream().map(ConfigCommand::redacted).toList(),
                      "problems",
                          report.problems().stream().map(ConfigCommand::entries).toList())));
    } else {
      print(report, all, out);
    }
    return report.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  @Command(
      name = "init",
      description =
          "Creates the administrator's secret and the key file beside the settings file, unless"
              + " they exist. A server with these files has users.")
  int init(
      @Parameters(
              arity = "0..1",
              paramLabel = "FILE",
              description = "Settings file; default: the file of this installation")
          @Nullable Path file) {
    List<Path> created;
    try {
      created =
          SecretFiles.create(
              InstalledDefaults.existing(file == null ? InstalledDefaults.settings() : file));
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "a file cannot be created: " + e,
          "Run this as an account that may write there, for example with sudo.",
          e);
    }
    created.forEach(path -> out().println("created " + path));
    out()
        .println(
            created.isEmpty()
                ? "The files exist already."
                : "Let the server's account read the files, and keep a copy apart from the data."
                    + " The servers of a cluster need the same files.");
    return ExitCode.OK;
  }

  private static void print(SettingsReport report, boolean all, PrintWriter out) {
    ConsoleTable table = new ConsoleTable("SETTING", "VALUE", "FROM");
    List<SettingsReport.Line> set = report.set().stream().map(ConfigCommand::redacted).toList();
    set.forEach(line -> table.row(line.setting(), line.value(), line.origin()));
    Set<String> known = set.stream().map(SettingsReport.Line::setting).collect(Collectors.toSet());
    long others = 0;
    for (var settingDescriptor : SettingsCatalog.instance().settings()) {
      if (!known.contains(settingDescriptor.key()) && !settingDescriptor.key().contains("<")) {
        others++;
        if (all) {
          table.row(
              settingDescriptor.key(), settingDescriptor.defaultText().replace("`", ""), "default");
        }
      }
    }
    table.print(out);
    if (!all) {
      out.println(others + " other settings have their defaults (--all shows them)");
    }
    for (NodeStartException problem : report.problems()) {
      out.println();
      out.println(SettingsProblems.describe(problem));
    }
    if (report.problems().isEmpty()) {
      HostNameDiagnostics.ofThisMachine()
          .findProblems(report.settings())
          .forEach(trouble ->
              out.println("\nA server would start, but:\n" + SettingsProblems.describe(trouble)));
    }
    out.println();
    int wrong = report.problems().size();
    out.println(
        wrong == 0
            ? "No problems found."
            : wrong + (wrong == 1 ? " problem: a" : " problems: a") + " server would not start.");
  }

  /** Returns the line with secrets hidden. */
  private static SettingsReport.Line redacted(SettingsReport.Line line) {
    String value = line.value();
    if (!line.isSecret() && line.setting().matches(".*\\.(url|endpoint)")) {
      value = StoreOption.withoutSecrets(value);
    } else if (line.isSecret() || isUnknownNamedSetting(line.setting())) {
      value = HIDDEN;
    }
    return new SettingsReport.Line(line.setting(), value, line.origin());
  }

  /**
   * Whether the key belongs to a named outbox, link or database but is not a known setting. Its
   * value is hidden, because the key may be a misspelling of {@code password}.
   */
  private static boolean isUnknownNamedSetting(String setting) {
    String key =
        setting
            .replaceFirst(
                "^escrowmq\\.(outbox|link|storage\\.jdbc\\.databases)\\.[^.]+",
                "escrowmq.$1.<name>")
            .replaceFirst("(<name>\\.filter).+", "$1.<name>");
    return !key.equals(setting)
        && SettingsCatalog.instance().settings().stream()
            .noneMatch(known -> normalize(known.key()).equals(normalize(key)));
  }

  /** Removes separators and list indexes, which differ between files and environment variables. */
  private static String normalize(String key) {
    return key.replaceAll("\\[.*|[.-]", "");
  }

  private static Map<String, String> entries(NodeStartException problem) {
    return Map.of(
        "what", problem.what(),
        "where", problem.where(),
        "why", problem.why(),
        "remedy", problem.remedy());
  }
}
