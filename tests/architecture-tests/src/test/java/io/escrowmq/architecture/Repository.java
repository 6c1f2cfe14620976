package io.escrowmq.architecture;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The source tree that contains this module. */
final class Repository {

  static final Path ROOT = Path.of("..", "..");

  private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");

  private Repository() {}

  /** Returns the folders of all modules, including those of profiles, relative to the root. */
  static List<String> modules() throws IOException {
    String pom = Files.readString(ROOT.resolve("pom.xml"));
    return MODULE.matcher(pom).results().map(match -> match.group(1)).toList();
  }
}
