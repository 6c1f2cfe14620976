package io.escrowmq.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A source tree whose programs were built.
 *
 * @param folder the folder with the root {@code pom.xml}
 * @param version the project version
 * @param time the timestamp of every file in a package, which makes builds reproducible
 */
record SourceTree(Path folder, String version, Instant time) {

  /** The program that plans and runs SQL jobs. */
  static final String WORKER = "job-worker";

  private static final Pattern VERSION = Pattern.compile("(?m)^ {2}<version>(.+)</version>");
  private static final Pattern TIME =
      Pattern.compile("<project.build.outputTimestamp>(.+)</project.build.outputTimestamp>");

  /**
   * Reads the version and the timestamp from the root {@code pom.xml}.
   *
   * @throws IOException if the file is missing or lacks either value
   */
  static SourceTree at(Path folder) throws IOException {
    Path file = folder.resolve("pom.xml");
    String pom = Files.readString(file);
    return new SourceTree(folder, find(VERSION, pom, file), Instant.parse(find(TIME, pom, file)));
  }

  SourceTree as(String otherVersion) {
    return new SourceTree(folder, otherVersion, time);
  }

  /**
   * Returns the build directory of a program: the server, the SQL worker, a plug-in, or a tool in
   * {@code tools}.
   */
  Path target(String program) {
    String module =
        switch (program) {
          case "mq-server", "storage-ignite" -> program;
          case WORKER -> "core/" + program;
          default -> "tools/" + program;
        };
    return folder.resolve(module).resolve("target");
  }

  private static String find(Pattern pattern, String text, Path file) throws IOException {
    Matcher found = pattern.matcher(text);
    if (!found.find()) {
      throw new IOException(file + " contains no match for " + pattern);
    }
    return found.group(1);
  }
}
