package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A release from which the rehearsal updates.
 *
 * @param hasRepairs whether its servers support the applications' {@code recovery} settings
 */
public record ReleaseBuild(String commit, boolean hasRepairs) {
  /** The release 1.2.0. */
  public static final ReleaseBuild LATEST = new ReleaseBuild("0336f987", true);

  public static final ReleaseBuild WITHOUT_CATALOG = new ReleaseBuild("ab151b06", false);

  /** The server in a built source tree. */
  public static final String SERVER_JAR = "mq-server/target/mq-server.jar";

  /** Builds the release from the tree's Git history, unless it is built, and returns its tree. */
  public Path fromHistory(Path tree) throws IOException, InterruptedException {
    Path releases = Files.createDirectories(tree.resolve("target/releases"));
    Path log = releases.resolve(commit + ".log");
    Progress.heading("Building the release " + commit);
    ProcessBuilder build =
        new ProcessBuilder(
                "sh", tree.resolve("tests/frozen-programs/build-release.sh").toString(), commit)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    build.environment().put("JAVA_HOME", System.getProperty("java.home"));
    if (build.start().waitFor() != 0) {
      throw new RehearsalFailure(
          "The release %s cannot be built: see %s, or name a built checkout with --release."
              .formatted(commit, log));
    }
    return releases.resolve(commit);
  }
}
