package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.views.LogViews;
import io.escrowmq.storage.commitlog.views.MovedBodyRepair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The views of a store, opened and recovered to the end of the log. */
record RecoveredViews(LogViews logViews, MutationRules rules, LogRecovery.RecoveryResult end) {

  private static final Logger LOG = LoggerFactory.getLogger(RecoveredViews.class);

  /** The directory that holds the old views while new ones are rebuilt. */
  private static final String ASIDE = "views-aside";

  /**
   * The directory to which the old views move after a successful rebuild, to be deleted. A crash
   * may leave it partly deleted, so its contents are never read again.
   */
  private static final String REPLACED = "views-replaced";

  /** The inputs of the recovery. The log before the position {@code durableMark} was synced. */
  record RecoveryInputs(
      Path directory,
      LogSegments segments,
      DiskPressure pressure,
      long durableMark,
      long groupSpanBytes) {}

  /**
   * Opens the views. After a full disk, the views can contain changes from beyond their
   * checkpoint's log position. Such views are rebuilt from the log, if no segment has been deleted
   * yet.
   *
   * @throws StorageException.Corrupt if acknowledged data is damaged or missing
   */
  static RecoveredViews open(RecoveryInputs recoveryInputs) throws IOException {
    Path views = recoveryInputs.directory().resolve(RecoveredLog.VIEWS);
    Path aside = recoveryInputs.directory().resolve(ASIDE);
    Path replaced = recoveryInputs.directory().resolve(REPLACED);
    delete(replaced);
    if (Files.exists(aside)) {
      // The process stopped during a rebuild. Replace the unfinished views with the old ones.
      delete(views);
      Files.move(aside, views);
    }
    try {
      return open(recoveryInputs, views);
    } catch (ViewsMismatchException e) {
      if (recoveryInputs.segments().first().base() != 0) {
        throw e.corrupt;
      }
      LOG.warn("rebuilding the views from the log: {}", e.corrupt.getMessage());
    }
    Files.move(views, aside);
    boolean rebuilt = false;
    try {
      RecoveredViews fresh = open(recoveryInputs, views);
      rebuilt = true;
      Files.move(aside, replaced);
      delete(replaced);
      return fresh;
    } catch (ViewsMismatchException e) {
      throw e.corrupt;
    } finally {
      if (!rebuilt) {
        delete(views);
        Files.move(aside, views);
      }
    }
  }

  private static RecoveredViews open(RecoveryInputs recoveryInputs, Path directory)
      throws IOException, ViewsMismatchException {
    LogSegments segments = recoveryInputs.segments();
    LogViews views =
        LogViews.open(directory, at -> segments.at(at).map(LogSegment::base).orElse(0L));
    boolean done = false;
    try {
      views.store().setUsableBytes(recoveryInputs.pressure().use().usableBytes());
      MovedBodyRepair.run(views.store());
      MutationRules rules = new MutationRules(views);
      LogRecovery recovery =
          new LogRecovery(
              segments,
              views,
              rules,
              recoveryInputs.durableMark(),
              recoveryInputs.groupSpanBytes());
      RecoveredViews recovered = new RecoveredViews(views, rules, recovered(recovery));
      done = true;
      return recovered;
    } finally {
      if (!done) {
        views.close();
      }
    }
  }

  private static LogRecovery.RecoveryResult recovered(LogRecovery recovery)
      throws IOException, ViewsMismatchException {
    try {
      return recovery.run();
    } catch (StorageException.Corrupt e) {
      if (recovery.isInconsistent()) {
        throw new ViewsMismatchException(e);
      }
      throw e;
    }
  }

  private static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      List<Path> files;
      try (Stream<Path> all = Files.walk(directory)) {
        files = all.sorted(Comparator.reverseOrder()).toList();
      }
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  /** Thrown if a replayed frame is inconsistent with the state in the views. */
  private static final class ViewsMismatchException extends Exception {

    private static final long serialVersionUID = 1L;

    private final StorageException.Corrupt corrupt;

    ViewsMismatchException(StorageException.Corrupt corrupt) {
      super(corrupt);
      this.corrupt = corrupt;
    }
  }
}
