package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.ParameterException;

/** Checks that every command which an error, a finding or the run book suggests exists. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SuggestedCommandsTest {

  private static final Path TREE = Path.of("..", "..");

  /** The commands that the launcher script runs itself or passes to another program. */
  private static final Set<String> OF_THE_SCRIPT =
      Set.of("server", "migrate", "demo", "test", "install", "package", "release", "bench");

  private static final Pattern COMMENTS = Pattern.compile("(?s)/\\*.*?\\*/|//[^\n]*");
  private static final Pattern JOINED = Pattern.compile("\"\\s*\\+\\s*\"");
  private static final Pattern VALUES =
      Pattern.compile("\"\\s*\\+\\s*[\\w.()]+\\s*(\\+\\s*\"|[;,)])");

  /** From the name of the command to the end of the quotation, or of the sentence. */
  private static final Pattern SUGGESTED = Pattern.compile("\\./mq ([^'\"`;,()]*[^'\"`;,(). ])");

  private static final Pattern TEXT = Pattern.compile("\"([a-z][a-z-]* [^\"]*)\"");
  private static final Pattern RUN_BOOK = Pattern.compile("`mq ([^`]*)`");

  private static final Set<String> NO_PRODUCT = Set.of("src/test", "../samples", "../benchmarks");

  private final CommandLine cli = new Cli().parser().setCaseInsensitiveEnumValuesAllowed(true);
  private Map<Path, String> sources = Map.of();

  private static List<String> found(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }

  /**
   * Returns a source file without comments, with concatenated strings joined and X in place of each
   * inserted value.
   */
  private static String texts(Path source) throws IOException {
    String code = COMMENTS.matcher(Files.readString(source)).replaceAll("");
    String whole = JOINED.matcher(code).replaceAll("");
    return VALUES.matcher(whole).replaceAll(match -> match.group(1).endsWith("\"") ? "X" : "X\"");
  }

  /**
   * Returns {@link #texts} of each main source file. Skips build output, which is most of the tree.
   */
  private static Map<Path, String> textsBelow(Path folder) throws IOException {
    Map<Path, String> all = new TreeMap<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (name.endsWith(".java")) {
          all.put(entry, texts(entry));
        } else if (Files.isDirectory(entry)
            && !name.startsWith(".")
            && !NO_PRODUCT.contains(folder.getFileName() + "/" + name)
            && !name.equals("target")) {
          all.putAll(textsBelow(entry));
        }
      }
    }
    return all;
  }

  @BeforeAll
  void read() throws IOException {
    sources = textsBelow(TREE);
  }

  private List<String> wrong(Iterable<String> commands) {
    List<String> wrong = new ArrayList<>();
    for (String command : commands) {
      String[] words =
          command
              .strip()
              .replace("--from %s", "--from 2027-03-01")
              .replace("ddl %s", "ddl recovery")
              .replace("table move %s", "table move outbox")
              .replaceAll("--(offset|queue|add-shard|shards) %s", "--$1 0")
              .replace("shard cancel X", "shard cancel 0")
              .replaceFirst(" > .*", "")
              .split("\\s+", -1);
      if (!OF_THE_SCRIPT.contains(words[0]) && !command.equals("X")) {
        try {
          cli.parseArgs(words);
        } catch (ParameterException e) {
          // A message may name a command without its required arguments.
          if (!(e instanceof MissingParameterException)) {
            wrong.add(command + ": " + e.getMessage());
          }
        }
      }
    }
    return wrong;
  }

  @Test
  void errorsAndLogLinesNameCommandsThatExist() {
    Set<String> commands = new TreeSet<>();
    sources.values().forEach(text -> commands.addAll(found(SUGGESTED, text)));
    assertThat(commands).hasSizeGreaterThan(10).contains("cluster status");
    assertThat(wrong(commands)).isEmpty();
  }

  /**
   * Messages must write {@code ./mq}, because only that spelling is replaced with the installed
   * command's name.
   */
  @Test
  void commandsAreNamedWithTheirDotAndSlash() {
    Pattern bare =
        Pattern.compile(
            "\"[^\"\n]*['( ](mq (%s) )".formatted(String.join("|", cli.getSubcommands().keySet())));
    sources.forEach((file, text) -> assertThat(found(bare, text)).as(file.toString()).isEmpty());
  }

  @Test
  void findingsNameCommandsThatExist() throws IOException {
    Path overview = TREE.resolve("mq-server/src/main/java/io/escrowmq/server/overview");
    String source =
        texts(overview.resolve("BrokerInspection.java"))
            + "\n"
            + texts(overview.resolve("DetailsLink.java"));
    Set<String> known = cli.getSubcommands().keySet();
    List<String> commands =
        found(TEXT, source).stream()
            .filter(text -> known.contains(text.substring(0, text.indexOf(' '))))
            .toList();
    assertThat(commands).hasSizeGreaterThan(4);
    assertThat(wrong(commands)).isEmpty();
  }

  @Test
  void theRunBookNamesCommandsThatExist() throws IOException {
    List<String> commands =
        found(RUN_BOOK, Files.readString(TREE.resolve("docs/operating/alerts.md")));
    assertThat(commands).hasSizeGreaterThan(5);
    assertThat(wrong(commands)).isEmpty();
  }
}
