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
 * @param folder the one with the root {@code pom.xml}
 * @param version of everything in it
 * @param time that every file in a package has, so that the same sources make the same bytes
 */
record SourceTree(Path folder, String version, Instant time) {

  private static final Pattern VERSION = Pattern.compile("(?m)^ {2}<version>(.+)</version>");
  private static final Pattern TIME =
      Pattern.compile("<project.build.outputTimestamp>(.+)</project.build.outputTimestamp>");

  /**
   * Reads version and time from the root {@code pom.xml}.
   *
   * @throws IOException if it is missing or does not say them
   */
  static SourceTree at(Path folder) throws IOException {
    Path file = folder.resolve("pom.xml");
    String pom = Files.readString(file);
    return new SourceTree(folder, find(VERSION, pom, file), Instant.parse(find(TIME, pom, file)));
  }

  SourceTree as(String otherVersion) {
    return new SourceTree(folder, otherVersion, time);
  }

  /** Returns the build directory of a program: the server, or a tool in {@code tools}. */
  Path target(String program) {
    String module = program.equals("mq-server") ? program : "tools/" + program;
    return folder.resolve(module).resolve("target");
  }

  private static String find(Pattern pattern, String text, Path file) throws IOException {
    Matcher found = pattern.matcher(text);
    if (!found.find()) {
      throw new IOException(file + " has nothing like " + pattern);
    }
    return found.group(1);
  }
}
