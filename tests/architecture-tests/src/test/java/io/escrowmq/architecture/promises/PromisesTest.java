package io.escrowmq.architecture.promises;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import io.escrowmq.server.settings.SettingsCatalog;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Nothing that a release had is gone. {@code ./mq release} adds a release's new entries to the
 * lists.
 */
final class PromisesTest {

  private static final Path HELP = Path.of("../../tools/packaging/src/main/dist/lib/help.txt");
  private static final Pattern OVERVIEW_ROW = Pattern.compile("(?:tree:)?\\w* {2,}(\\S.*?) {2}");
  private static final Pattern OPTION = Pattern.compile("--[a-z][a-z-]*");
  private static final Pattern VARIABLE = Pattern.compile("MQ_[A-Z_]+");
  private static final Pattern FUNCTION =
      Pattern.compile(
          "create (?:or replace )?function \\S+?\\.(escrowmq_.+?)\\)\\s+returns (\\S+)",
          Pattern.DOTALL);
  private static final Pattern TABLE =
      Pattern.compile(
          "create table (?:if not exists )?\\S+?\\.(escrow_intake(?:_rejected|_state)?) \\((.+?)\\n\\)",
          Pattern.DOTALL);
  private static final Pattern COLUMN = Pattern.compile("(?m)^ {2}([a-z_]+) +([a-z]+)");

  /** The code, name and support of a request. The remark in the last column may be reworded. */
  private static final Pattern REQUEST_ROW = Pattern.compile("(?m)^\\| \\d+ \\|[^|]+\\|[^|]+\\|");

  @Test
  void settingsAndTheirDefaults() throws IOException {
    Baseline.check(
        "settings",
        SettingsCatalog.instance().settings().stream()
            .map(settingDescriptor ->
                settingDescriptor.key() + " = " + settingDescriptor.defaultText())
            .toList(),
        "Keep the old name beside the new one, and the default of those who set nothing.");
  }

  @Test
  void commandsAndTheirOptions() throws Exception {
    Collection<String> found = new TreeSet<>();
    add(found, "mq", new Cli().parser());
    add(found, "mq migrate", new CommandLine(migrate()));
    add(found, "mq storage check", new CommandLine(storageCheck()));
    // The script passes these commands on, with their options.
    List.copyOf(found)
        .forEach(it ->
            found.add("./" + it.replaceFirst("^(mq \\S+)(?: [a-z]\\S*)*( --\\S+)?.*", "$1$2")));
    found.addAll(script());
    Baseline.check("commands", found, "Let the old word do the same as the new one.");
  }

  /** In a source tree and in an installation. */
  @ParameterizedTest
  @ValueSource(strings = {"mq", "tools/packaging/src/main/dist/bin/mq"})
  void theScriptPassesEveryCommandOn(String script) throws IOException {
    String text = Files.readString(Path.of("..", "..", script));
    assertThat(text.substring(text.lastIndexOf("\n  *)"))).contains("client \"$command\" \"$@\"");
  }

  /** The command of a module whose class path cannot be this one's. */
  private static Object migrate() throws ReflectiveOperationException {
    Constructor<?> constructor =
        Class.forName("io.escrowmq.migration.MigrateCommand").getDeclaredConstructor(Map.class);
    constructor.setAccessible(true);
    return constructor.newInstance(Map.of());
  }

  private static Object storageCheck() throws ReflectiveOperationException {
    Constructor<?> constructor =
        Class.forName("io.escrowmq.storage.check.CheckCommand")
            .getDeclaredConstructor(TimeSource.class);
    constructor.setAccessible(true);
    return constructor.newInstance(TimeSource.system());
  }

  private static void add(Collection<String> found, String path, CommandLine command) {
    found.add(path);
    for (OptionSpec option : command.getCommandSpec().options()) {
      if (!option.usageHelp() && !option.versionHelp()) {
        for (String name : option.names()) {
          found.add(path + " " + name + (option.arity().max() > 0 ? " VALUE" : ""));
        }
      }
    }
    for (ArgSpec parameter : command.getCommandSpec().positionalParameters()) {
      found.add(path + " " + parameter.paramLabel());
    }
    command.getSubcommands().forEach((name, sub) -> add(found, path + " " + name, sub));
  }

  /** Returns the commands, options and variables that the script's help names. */
  private static Collection<String> script() throws IOException {
    Collection<String> found = new TreeSet<>();
    String page = "";
    for (String line : Files.readAllLines(HELP)) {
      if (line.startsWith("== ")) {
        page = line.substring("== ".length());
      }
      for (String command : commandsOf(page, line)) {
        found.add("./mq " + command);
        found.add("./mq " + command + " --help");
        OPTION
            .matcher(line)
            .results()
            .forEach(it -> found.add("./mq " + command + " " + it.group()));
      }
      VARIABLE.matcher(line).results().forEach(it -> found.add("./mq with " + it.group()));
    }
    return found;
  }

  /** Returns the commands that a line of the help describes. */
  private static List<String> commandsOf(String page, String line) {
    Matcher row = OVERVIEW_ROW.matcher(line);
    if (page.equals("help") && row.lookingAt()) {
      return Stream.of(row.group(1).split(", ", -1)).map(it -> it.split(" ", -1)[0]).toList();
    }
    return page.isEmpty() || page.equals("environment") ? List.of() : List.of(page);
  }

  @Test
  void theHelpNamesEveryVisibleCommand() throws IOException {
    assertThat(script())
        .containsAll(
            new Cli()
                .parser().getSubcommands().values().stream()
                    .filter(it -> !it.getCommandSpec().usageMessage().hidden())
                    .map(it -> "./mq " + it.getCommandName())
                    .toList());
  }

  @Test
  void routesOfTheRestApi() throws IOException {
    Baseline.check(
        "routes",
        Routes.all(),
        "Keep the old route or name, marked as deprecated, beside the new one.");
  }

  /**
   * The page's table is generated from the code, and compared with it, by {@code CodeTableTest}.
   */
  @Test
  void requestsOfTheWireProtocol() throws IOException {
    Path page = Path.of("..", "..", "docs", "reference", "rocketmq-compatibility.md");
    Baseline.check(
        "requests",
        REQUEST_ROW.matcher(Files.readString(page)).results().map(MatchResult::group).toList(),
        "Clients that nobody can change send these: answer them as before.");
  }

  @Test
  void tablesOfEveryDatabase() throws IOException {
    Baseline.check(
        "tables",
        SchemaScripts.columns(),
        "Existing databases have these columns: change a table with a new migration script.");
  }

  @Test
  void whatApplicationsUseInTheirDatabase() throws IOException {
    String script = IntakeSchema.script("postgresql", "public");
    Collection<String> found = new TreeSet<>();
    Matcher function = FUNCTION.matcher(script);
    while (function.find()) {
      String signature = function.group(1) + ") returns " + function.group(2);
      found.add("function " + signature.replaceAll("\\s+", " ").replace("( ", "("));
    }
    Matcher table = TABLE.matcher(script);
    while (table.find()) {
      Matcher column = COLUMN.matcher(table.group(2));
      while (column.find()) {
        found.add("table " + table.group(1) + " " + column.group(1) + " " + column.group(2));
      }
    }
    Baseline.check(
        "sql",
        found,
        "Applications call these in their own transactions: add a function beside it, with"
            + " defaults for what is new.");
  }
}
