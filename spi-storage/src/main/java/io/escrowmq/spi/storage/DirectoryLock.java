package io.escrowmq.spi.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a directory, for engines that own files. Other processes are excluded by a
 * lock on the file {@code LOCK}, which is released when this process exits.
 *
 * <p>A file lock belongs to the process, and Unix releases the lock when the process closes any
 * descriptor of the file (fcntl(2); see the warning in {@link FileLock}). A second attempt in the
 * same process must therefore be rejected before it opens the file. A system property is used for
 * that, because all class loaders of a process share the system properties.
 */
public final class DirectoryLock implements AutoCloseable {

  private static final String PROPERTY_PREFIX = "io.escrowmq.directory-lock ";
  private static final int MAX_OWNER_BYTES = 64;

  private final String propertyName;
  private final FileChannel channel;

  private DirectoryLock(String propertyName, FileChannel channel) {
    this.propertyName = propertyName;
    this.channel = channel;
  }

  /**
   * Locks the directory, creating it if necessary.
   *
   * @throws StorageException.Unavailable if this or another process already holds the lock
   */
  public static DirectoryLock take(Path directory) throws IOException {
    Disk.real().createDirectories(directory);
    String pid = Long.toString(ProcessHandle.current().pid());
    String propertyName = PROPERTY_PREFIX + identity(directory);
    if (System.getProperties().putIfAbsent(propertyName, pid) != null) {
      throw lockedException(directory, pid);
    }
    boolean locked = false;
    try {
      DirectoryLock lock = new DirectoryLock(propertyName, lock(directory, pid));
      locked = true;
      return lock;
    } finally {
      if (!locked) {
        System.getProperties().remove(propertyName);
      }
    }
  }

  /** Releases the lock. */
  @Override
  public void close() throws IOException {
    if (channel.isOpen()) {
      channel.close();
      System.getProperties().remove(propertyName);
    }
  }

  private static FileChannel lock(Path directory, String pid) throws IOException {
    FileChannel channel =
        FileChannel.open(
            directory.resolve("LOCK"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    boolean locked = false;
    try {
      if (tryLock(channel) == null) {
        throw lockedException(directory, owner(channel));
      }
      channel.truncate(0);
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      locked = true;
      return channel;
    } finally {
      if (!locked) {
        channel.close();
      }
    }
  }

  /** Returns a key that is the same for every path to the directory. */
  private static String identity(Path directory) throws IOException {
    Object key = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
    return key == null ? directory.toRealPath().toString() : key.toString();
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null;
    }
  }

  private static String owner(FileChannel channel) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(MAX_OWNER_BYTES);
    channel.read(text, 0);
    return new String(text.array(), 0, text.position(), StandardCharsets.US_ASCII);
  }

  private static StorageException.Unavailable lockedException(Path directory, String pid) {
    return StorageException.fatal(
        "the store in " + directory.toAbsolutePath() + " is open in process " + pid,
        "Stop that process, or choose another data directory.");
  }
}
