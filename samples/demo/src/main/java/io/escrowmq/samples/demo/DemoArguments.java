package io.escrowmq.samples.demo;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The parsed command line of a demo: its own options, and those that all demos have: {@code
 * --server-jar}, {@code --java}, {@code --storage}, {@code --set} and {@code --keep}.
 */
public final class DemoArguments {
  private static final Set<String> COMMON_VALUE_OPTIONS =
      Set.of("--server-jar", "--java", "--storage", "--set");

  private final Map<String, String> given = new HashMap<>();
  private final List<String> settings = new ArrayList<>();

  private DemoArguments() {}

  /**
   * Parses a command line.
   *
   * @param flags the demo's own options without a value
   * @param valueOptions the demo's own options that require a value
   */
  public static DemoArguments of(
      List<String> arguments, Set<String> flags, Set<String> valueOptions) throws UsageException {
    DemoArguments demoArguments = new DemoArguments();
    Iterator<String> words = arguments.iterator();
    while (words.hasNext()) {
      String option = words.next();
      if (flags.contains(option) || option.equals("--keep")) {
        demoArguments.given.put(option, "");
      } else if (!valueOptions.contains(option) && !COMMON_VALUE_OPTIONS.contains(option)) {
        throw new UsageException("There is no option '" + option + "'.");
      } else if (!words.hasNext()) {
        throw new UsageException(option + " needs a value.");
      } else {
        demoArguments.take(option, words.next());
      }
    }
    demoArguments.checkPaths();
    return demoArguments;
  }

  private void checkPaths() throws UsageException {
    Optional<Path> jar = serverJar();
    if (jar.isPresent() && !Files.isRegularFile(jar.get())) {
      throw new UsageException(
          "--server-jar: there is no file '" + jar.get() + "'. Has the server been built?");
    }
    if (!Files.isExecutable(java())) {
      throw new UsageException("--java: '" + java() + "' is not an executable program.");
    }
  }

  private void take(String option, String value) throws UsageException {
    switch (option) {
      case "--storage" -> settings.add("--escrowmq.storage.type=" + value);
      case "--set" -> settings.add(setting(value));
      default -> given.put(option, value);
    }
  }

  private static String setting(String text) throws UsageException {
    if (!text.matches("[^=\\s]+=.+")) {
      throw new UsageException("--set: expected KEY=VALUE, got '" + text + "'.");
    }
    boolean whole = text.startsWith("escrowmq.") || text.startsWith("logging.");
    return (whole ? "--" : "--escrowmq.") + text;
  }

  /** Whether the option was given. */
  public boolean has(String option) {
    return given.containsKey(option);
  }

  public Optional<String> value(String option) {
    return Optional.ofNullable(given.get(option));
  }

  /**
   * Returns an integer option within the given limits, or the default if the option was not given.
   */
  public long number(String option, long defaultValue, long min, long max) throws UsageException {
    String text = given.getOrDefault(option, Long.toString(defaultValue));
    try {
      long number = Long.parseLong(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      throw new UsageException(option + ": '" + text + "' is not a whole number.");
    }
    throw new UsageException(option + ": " + text + " is outside " + min + " to " + max + ".");
  }

  /** Returns the server settings, as {@code --key=value}. */
  public List<String> settings() {
    return List.copyOf(settings);
  }

  /** Returns the jar of the server to start, if one was given. */
  public Optional<Path> serverJar() {
    return value("--server-jar").map(Path::of);
  }

  /** Returns the {@code java} command that was given, or else the one that runs this program. */
  public Path java() {
    return value("--java")
        .map(Path::of)
        .orElseGet(() -> Path.of(System.getProperty("java.home"), "bin", "java"));
  }
}
