package io.escrowmq.rehearsal;

import io.escrowmq.rehearsal.drills.Drill;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.DatabaseProduct;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.RehearsalFailure;
import io.escrowmq.rehearsal.site.ReleaseBuild;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.rehearsal.site.Substitutions;
import io.escrowmq.rehearsal.site.Vendor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The main class of {@code ./mq test --production}. Its help is in {@code help.txt}, which needs no
 * build.
 */
@Command(name = "./mq test")
public final class RehearsalCommand implements Callable<Integer> {
  private static final int DEFAULT_RETENTION_SECONDS = 45;
  private static final int MIN_RETENTION_SECONDS = 30;
  private static final int MAX_RETENTION_SECONDS = 3600;

  @Option(names = "--production")
  boolean production;

  @Option(names = "--tree")
  Path tree = Path.of("");

  @Option(names = "--drill", paramLabel = "NAME", split = ",")
  List<String> drillNames = new ArrayList<>();

  @Option(names = "--on", paramLabel = "DATABASE")
  Vendor vendor = Vendor.POSTGRESQL;

  @Option(names = "--retention", paramLabel = "SECONDS")
  @Nullable Integer retentionSeconds;

  @Option(names = "--release", paramLabel = "DIR")
  @Nullable Path release;

  @Option(names = "--keep")
  boolean keep;

  private volatile boolean failed;

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new RehearsalCommand())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setParameterExceptionHandler((e, _) -> {
              System.err.println("mq: " + e.getMessage() + "; try ./mq test --production --help");
              return CommandLine.ExitCode.USAGE;
            })
            .setExecutionExceptionHandler((e, _, _) -> {
              Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
              if (!(cause instanceof RehearsalFailure failure)) {
                throw e;
              }
              System.err.println("FAILED: " + failure.getMessage());
              return CommandLine.ExitCode.SOFTWARE;
            })
            .execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    List<Drill> drills =
        drillNames.isEmpty() ? Drill.all(tree) : drillNames.stream().map(this::drill).toList();
    Substitutions substitutions = substitutions(drills);
    DatabaseProduct product = DatabaseProduct.find(vendor);
    Path installed = firstVersion(drills).toAbsolutePath();
    Path directory = createDirectory();
    Cleanup cleanup = new Cleanup();
    cleanup.<AutoCloseable>add(() -> dispose(directory));
    Runtime.getRuntime().addShutdownHook(new Thread(cleanup::close));
    try {
      Progress.heading("Installing the production guide on " + vendor.id() + " in " + directory);
      Site site =
          Site.install(
              tree.toAbsolutePath(), installed, directory, product, substitutions, cleanup);
      Progress.heading("Starting the applications");
      new Rehearsal(site, new Load(site, cleanup)).run(drills);
    } catch (Exception e) {
      failed = true;
      throw e;
    }
    Progress.heading("Passed on " + vendor.id() + ", money conserved: " + names(drills));
    return CommandLine.ExitCode.OK;
  }

  private Substitutions substitutions(List<Drill> drills) {
    int seconds = Objects.requireNonNullElse(retentionSeconds, DEFAULT_RETENTION_SECONDS);
    if (seconds < MIN_RETENTION_SECONDS || seconds > MAX_RETENTION_SECONDS) {
      throw usageError(
          "--retention must be %s to %s seconds"
              .formatted(MIN_RETENTION_SECONDS, MAX_RETENTION_SECONDS));
    }
    if (!drills.stream().dropWhile(drill -> !drill.isRecovery()).allMatch(Drill::isRecovery)) {
      throw usageError("the recovery drills must come last");
    }
    for (Drill drill : drills.subList(0, drills.size() - 1)) {
      if (drill.mustBeLast()) {
        throw usageError(drill.name() + " can only be the last drill");
      }
    }
    Substitutions substitutions = Substitutions.onFreePorts(Duration.ofSeconds(seconds));
    if (drills.getFirst().isRecovery()) {
      if (retentionSeconds != null) {
        throw usageError("--retention does not apply to the recovery drills");
      }
      substitutions.keepDocumentedRetention();
    }
    return substitutions;
  }

  /** Returns the built tree with which the servers are installed. */
  private Path firstVersion(List<Drill> drills) throws IOException, InterruptedException {
    for (Drill drill : drills.subList(1, drills.size())) {
      if (drill.startsFromRelease()) {
        throw usageError(drill.name() + " can only be the first drill");
      }
    }
    boolean fromRelease = drills.getFirst().startsFromRelease();
    if (release == null) {
      return fromRelease ? ReleaseBuild.fromHistory(tree) : tree;
    }
    if (!fromRelease) {
      throw usageError("--release needs the drill rolling-update");
    }
    if (!Files.exists(release.resolve(ReleaseBuild.SERVER_JAR))) {
      throw usageError("--release must name a built checkout, with " + ReleaseBuild.SERVER_JAR);
    }
    return release;
  }

  private Drill drill(String name) {
    return Drill.all(tree).stream()
        .filter(drill -> drill.name().equals(name))
        .findFirst()
        .orElseThrow(
            () -> usageError("there is no drill '" + name + "', only " + names(Drill.all(tree))));
  }

  private static String names(List<Drill> drills) {
    return drills.stream().map(Drill::name).collect(Collectors.joining(", "));
  }

  private static CommandLine.ParameterException usageError(String message) {
    return new CommandLine.ParameterException(new CommandLine(new RehearsalCommand()), message);
  }

  /** Creates the directory of the machines, and directs this process's logs into it. */
  private static Path createDirectory() throws IOException {
    Path directory = Files.createTempDirectory("escrowmq-production-");
    // PostgreSQL may run under another account.
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    System.setProperty("rocketmq.log.root", directory.resolve("apps").toString());
    System.setProperty("logback.configurationFile", "io/escrowmq/rehearsal/logback.xml");
    return directory;
  }

  private void dispose(Path directory) throws IOException {
    if (keep || failed) {
      System.out.println("Settings, data and logs: " + directory);
    } else {
      FileSystemUtils.deleteRecursively(directory);
    }
  }
}
