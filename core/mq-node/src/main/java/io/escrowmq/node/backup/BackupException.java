package io.escrowmq.node.backup;

import io.escrowmq.node.SystemdRemedies;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.StorageException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Thrown when a backup cannot be made or used. Carries the reason and a remedy. */
public final class BackupException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String remedy;

  /** The reason for the failure. */
  public enum Reason {
    /** Another backup is in progress. */
    BUSY,
    /** The folder already exists. */
    EXISTS,
    /** Writing a backup to that location is not allowed. */
    NOT_ALLOWED,
    /** This store cannot be backed up while it is open. */
    NOT_POSSIBLE,
    /** The backup does not exist. */
    NOT_FOUND,
    /** The backup is incomplete or damaged, or was made by a newer server. */
    DAMAGED,
    /** There is not enough disk space. */
    FULL,
    /** The server was stopped during the backup. */
    STOPPED,
    /** Any other failure. */
    FAILED
  }

  BackupException(Reason reason, String message, String remedy) {
    this(reason, message, remedy, null);
  }

  BackupException(Reason reason, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.remedy = OwnCommand.in(remedy);
  }

  /** Translates a failure that occurred while writing a backup into the folder. */
  static BackupException of(Path folder, Exception e) {
    String text = e.getMessage() == null ? e.toString() : e.getMessage();
    return switch (e) {
      case BackupException known -> known;
      case StorageException.Closed _ ->
          new BackupException(
              Reason.STOPPED, "the server was stopped", "Start it and make another backup.", e);
      case StorageException.Full _ -> full(text, e);
      case StorageException storage ->
          new BackupException(Reason.FAILED, text, storage.remedy(), storage);
      case AccessDeniedException _ -> accessDenied(folder, e);
      case FileSystemException file when text.contains(SystemdRemedies.READ_ONLY) ->
          new BackupException(
              Reason.NOT_ALLOWED,
              "the server may not write to " + folder + " (" + file + ")",
              SystemdRemedies.writeAccessRemedy(folder.toAbsolutePath().getParent()),
              file);
      default ->
          FileTree.isNoSpace(e)
              ? full("there is no room for the backup in " + folder + ": " + text, e)
              : new BackupException(
                  Reason.FAILED,
                  "writing the backup " + folder + " failed: " + e,
                  "Check the disks that hold the store and the backups; see the server's"
                      + " log for details.",
                  e);
    };
  }

  private static BackupException full(String text, Exception e) {
    return new BackupException(
        Reason.FULL,
        text,
        "Free disk space, delete old backups, or set escrowmq.backup.dir to a directory on"
            + " a larger disk.",
        e);
  }

  private static BackupException accessDenied(Path folder, Exception e) {
    return new BackupException(
        Reason.NOT_ALLOWED,
        "the server may not write to " + folder + " (" + e + ")",
        "Give the server's account write permission there, or set escrowmq.backup.dir to"
            + " another directory.",
        e);
  }

  public Reason reason() {
    return reason;
  }

  public String remedy() {
    return remedy;
  }
}
