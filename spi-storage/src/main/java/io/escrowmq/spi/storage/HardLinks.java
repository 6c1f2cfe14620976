package io.escrowmq.spi.storage;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates hard links to immutable files, for engines and backups that own files. */
public final class HardLinks {

  private HardLinks() {}

  /**
   * Creates a hard link to a file.
   *
   * @return false if the link is on another file system, or the file system has no hard links
   * @throws IOException if the link's directory is not writable or the name already exists
   */
  public static boolean link(Path file, Path name) throws IOException {
    try {
      Files.createLink(name, file);
      return true;
    } catch (UnsupportedOperationException e) {
      return false;
    } catch (FileSystemException e) {
      // A subclass reports an ordinary error, such as denied access, and is rethrown. A plain
      // FileSystemException is taken to mean that a hard link is not possible here.
      if (e.getClass() != FileSystemException.class) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Whether a file has another hard link, so that deleting this name frees no space. Returns false
   * if the file system cannot tell.
   */
  public static boolean isShared(Path file) throws IOException {
    boolean known = file.getFileSystem().supportedFileAttributeViews().contains("unix");
    return known
        && Files.exists(file)
        && Files.getAttribute(file, "unix:nlink") instanceof Integer names
        && names > 1;
  }

  /** Creates a hard link to a file, or copies the file if a link is not possible. */
  public static void linkOrCopy(Path file, Path name) throws IOException {
    if (!link(file, name)) {
      Files.copy(file, name);
    }
  }
}
