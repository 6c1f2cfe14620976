package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code mq backup}: starts a backup on the running server and waits for completion. */
@Command(
    name = "backup",
    description =
        "Backs up the store of a running server, including every message acknowledged"
            + " before the backup starts. The server keeps accepting messages.")
final class BackupCommand implements Callable<Integer> {

  private static final String PATH = "/api/v1/backups";
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(50, 1_000);
  private static final int FIRST_POLL_WITH_PROGRESS = 5;

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description =
          "The new folder in the server's backup directory (setting"
              + " escrowmq.backup.dir); the default name is a timestamp.")
  private @Nullable String to;

  @Option(
      names = "--verify",
      description = "Verifies the backup by opening it and reading all its data.")
  private boolean verify;

  @Option(
      names = "--to-archive",
      description = "Moves the finished backup into the archive's bucket.")
  private boolean toArchive;

  private final TimeSource time = TimeSource.system();

  @Override
  public Integer call() {
    long start = time.nanos();
    JsonNode backup =
        awaitFinished(
            api.send(
                "POST",
                PATH,
                RestFields.of(
                    "to", to, "verify", verify, "toArchive", toArchive ? Boolean.TRUE : null)));
    JsonNode problem = backup.path("problem");
    if (problem.isObject()) {
      throw new CliException(
          ExitCode.FAILED, problem.path("detail").asString(), problem.path("hint").asString());
    }
    return api.print(
        backup,
        String.format(
            Locale.ROOT,
            "%s: %.1f MiB%s%s in %.1f s, with everything acknowledged before %s",
            toArchive
                ? backup.path("id").asString() + " in the archive"
                : backup.path("directory").asString(),
            backup.path("bytes").asLong() / (double) (1 << 20),
            backup.has("shards") ? " of the shards " + backup.path("shards") : "",
            verify ? ", verified," : "",
            (time.nanos() - start) / 1e9,
            backup.path("takenAt").asString()));
  }

  private JsonNode awaitFinished(JsonNode begun) {
    JsonNode backup = begun;
    String path = PATH + "/" + AdminApiClient.encode(begun.path("id").asString());
    int polls = 0;
    String shown = "";
    while (backup.path("state").asString().equals("RUNNING")) {
      BACKOFF.sleep(++polls, time);
      backup = api.get(path);
      String progress = progress(backup);
      boolean worthwhile = polls >= FIRST_POLL_WITH_PROGRESS && backup.has("step");
      if (worthwhile && !api.json && !progress.equals(shown)) {
        api.err().println(progress);
        shown = progress;
      }
    }
    return backup;
  }

  /** Formats the progress in steps of ten percent, so that each step prints one line. */
  private static String progress(JsonNode backup) {
    long total = Math.max(backup.path("total").asLong(), 1);
    return String.format(
        Locale.ROOT,
        "  %-12s %3d %%",
        backup.path("step").asString("").toLowerCase(Locale.ROOT),
        10 * (10 * backup.path("done").asLong() / total));
  }
}
