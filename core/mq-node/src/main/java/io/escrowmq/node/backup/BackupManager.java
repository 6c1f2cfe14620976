package io.escrowmq.node.backup;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.node.RunningServer;
import io.escrowmq.node.backup.BackupException.Reason;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the backups of a running server. Runs one backup at a time and writes each to its own
 * folder, always inside one backup directory. Thread-safe.
 */
public final class BackupManager implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(BackupManager.class);

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);
  private static final DateTimeFormatter BY_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Path directory;
  private final StorageContext context;
  private @Nullable BackupJob last;
  private boolean closed;

  /** Creates a manager. A missing directory is created with the first backup. */
  public BackupManager(Path directory, StorageContext context) {
    this.directory = directory.toAbsolutePath().normalize();
    this.context = context;
  }

  /**
   * Deletes the staging files that a server killed during a backup left in its store's directory.
   * The unfinished backup itself is kept, and any attempt to use it is rejected.
   */
  public void clean(RunningServer server) {
    try {
      StoreBackup.clean(server.settings().storage().directory());
    } catch (IOException e) {
      log.warn("could not delete the staging files of an unfinished backup: {}", e.toString());
    }
  }

  /**
   * Starts a backup in the background. {@code to} is the name or path of a new folder directly
   * inside the backup directory; if empty, the name is derived from the time. With {@code verify},
   * a store is opened on the finished backup and read completely. Throws if the backup cannot be
   * started.
   */
  public BackupState begin(RunningServer server, Optional<String> to, boolean verify) {
    return start(server, to, verify, Optional.empty());
  }

  /** Like {@link #begin}, but moves the finished backup into the archive's bucket. */
  public BackupState beginToArchive(RunningServer server, Optional<String> to, boolean verify) {
    ArchiveOptions archive =
        server
            .settings()
            .archive()
            .orElseThrow(() ->
                new BackupException(
                    Reason.NOT_POSSIBLE,
                    "this server has no archive",
                    "Set escrowmq.archive.url, or make the backup in a folder."));
    try {
      server.archives().values().forEach(ArchiveAdmin::requireOwner);
    } catch (ArchiveException e) {
      throw new BackupException(Reason.NOT_POSSIBLE, e.getMessage(), e.remedy(), e);
    }
    return start(server, to, verify, Optional.of(new BackupUploader(archive)));
  }

  private synchronized BackupState start(
      RunningServer server,
      Optional<String> to,
      boolean verify,
      Optional<BackupUploader> uploader) {
    BackupJob running = last;
    if (running != null && running.isRunning()) {
      throw new BackupException(
          Reason.BUSY,
          "the backup " + running.state().id() + " is still in progress",
          "Wait until it is finished.");
    }
    if (closed) {
      throw new BackupException(Reason.STOPPED, "the server is stopping", "Start it again first.");
    }
    Snapshots snapshots =
        server
            .snapshots()
            .orElseThrow(() ->
                new BackupException(
                    Reason.NOT_POSSIBLE,
                    "the engine "
                        + server.settings().storageType()
                        + " cannot be backed up while the store is open",
                    "Stop the server and copy its files."));
    Path folder = folder(to.orElseGet(() -> BY_TIME.format(now())));
    if (Files.exists(folder, LinkOption.NOFOLLOW_LINKS)) {
      throw new BackupException(
          Reason.EXISTS, folder + " already exists", "Choose a different name.");
    }
    StoreBackup.BackupSource source =
        new StoreBackup.BackupSource(
            server.settings().storageType(), server.settings().storage().directory(), snapshots);
    BackupJob run = new BackupJob(source, folder, context, verify, uploader);
    last = run;
    BackupState begun = run.state();
    run.start();
    return begun;
  }

  /** Passes the start of the most recent backup to an action, once that backup has succeeded. */
  public synchronized void afterSuccess(Consumer<Instant> action) {
    var _ = Objects.requireNonNull(last).finished().thenAccept(action);
  }

  /** Finds a backup: either the most recently started one, or one whose folder exists. */
  public synchronized Optional<BackupState> find(String id) throws IOException {
    BackupJob run = last;
    if (run != null && run.state().id().equals(id)) {
      return Optional.of(run.state());
    }
    if (!NAME.matcher(id).matches() || !BackupManifest.isIn(directory.resolve(id))) {
      return Optional.empty();
    }
    return Optional.of(stateOf(directory.resolve(id)));
  }

  /** Cancels a running backup and waits until its files are removed. */
  @Override
  public void close() {
    BackupJob run;
    synchronized (this) {
      closed = true;
      run = last;
    }
    if (run != null && !run.stop(STOP_TIMEOUT)) {
      log.warn("the backup {} did not stop in time; delete its folder", run.state().folder());
    }
  }

  private static BackupState stateOf(Path folder) throws IOException {
    BackupState state = BackupState.running(folder, BackupStep.FILES, 0, 0);
    try {
      BackupFolder backup = BackupFolder.open(folder);
      return state.finished(backup.manifest(), backup.shards());
    } catch (BackupException e) {
      return state.failed(e);
    }
  }

  private Instant now() {
    return Instant.ofEpochMilli(context.time().nowMs());
  }

  /**
   * Resolves a folder directly inside the backup directory, so that callers cannot make the server
   * write elsewhere.
   */
  private Path folder(String to) {
    Optional<Path> name = nameOf(to);
    if (name.isEmpty()) {
      throw new BackupException(
          Reason.NOT_ALLOWED,
          "a backup must be written to its own folder directly inside "
              + directory
              + ", not to "
              + to,
          "Specify only the folder's name (letters, digits, '.', '_' and '-'), or set"
              + " escrowmq.backup.dir to another directory.");
    }
    return directory.resolve(name.get());
  }

  private Optional<Path> nameOf(String to) {
    try {
      Path path = directory.resolve(to).normalize();
      return Optional.ofNullable(path.getFileName())
          .filter(name -> directory.equals(path.getParent()))
          .filter(name -> NAME.matcher(name.toString()).matches());
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }
}
