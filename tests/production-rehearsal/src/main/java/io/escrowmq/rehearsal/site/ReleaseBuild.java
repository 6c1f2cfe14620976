package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The latest release, from which the rehearsal updates. */
public final class ReleaseBuild {
  private static final String COMMIT = "695b766d6";

  /** The server in a built source tree. */
  public static final String SERVER_JAR = "mq-server/target/mq-server.jar";

  private ReleaseBuild() {}

  /** Builds the release from the tree's Git history, unless it is built, and returns its tree. */
  public static Path fromHistory(Path tree) throws IOException, InterruptedException {
    Path releases = Files.createDirectories(tree.resolve("target/releases"));
    Path log = releases.resolve(COMMIT + ".log");
    Progress.heading("Building the release " + COMMIT);
    ProcessBuilder build =
        new ProcessBuilder(
                "sh", tree.resolve("tests/frozen-programs/build-release.sh").toString(), COMMIT)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    build.environment().put("JAVA_HOME", System.getProperty("java.home"));
    if (build.start().waitFor() != 0) {
      throw new RehearsalFailure(
          "The release %s cannot be built: see %s, or name a built checkout with --release."
              .formatted(COMMIT, log));
    }
    return releases.resolve(COMMIT);
  }
}
