package io.escrowmq.database.store;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.StorageOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The password of a database user. A password file is read for each new connection, so that a
 * rotation needs no restart. Thread-safe.
 */
public final class DatabasePassword {
  /** The option with which an engine receives the path of its password file. */
  public static final StorageOption FILE =
      StorageOption.path(
              "password-file",
              "File whose first line is the value of `password`; only the server should be able to read it. It is read again for each new connection.")
          .ifUnset("none");

  private static final Logger LOG = LoggerFactory.getLogger(DatabasePassword.class);

  private final @Nullable Path file;
  private String lastRead;
  private boolean unreadable;

  /** Creates a password that is {@code initial} until the file, if there is one, has been read. */
  public DatabasePassword(String initial, @Nullable Path file) {
    this.lastRead = initial;
    this.file = file;
  }

  /** Reads an engine's password option and {@link #FILE}. */
  public static DatabasePassword of(OptionReader reader, StorageOption password) {
    String file = reader.verbatim(FILE);
    return new DatabasePassword(reader.verbatim(password), file.isEmpty() ? null : Path.of(file));
  }

  /**
   * Returns the password for a new connection; empty if none is configured. A missing or empty file
   * yields the previous password, because a program may be replacing the file.
   */
  public synchronized String current() {
    if (file != null) {
      try {
        // A second read of a named pipe or a terminal would block.
        if (!lastRead.isEmpty() && Files.exists(file) && !Files.isRegularFile(file)) {
          return lastRead;
        }
        String line = TextFileReader.firstLine(file);
        if (line.isEmpty()) {
          throw new IOException("the file is empty");
        }
        lastRead = line;
        unreadable = false;
      } catch (IOException e) {
        if (!unreadable) {
          LOG.warn(
              "the password file {} cannot be read, so its previous password is used: {}",
              file,
              e.toString());
        }
        unreadable = true;
      }
    }
    return lastRead;
  }
}
