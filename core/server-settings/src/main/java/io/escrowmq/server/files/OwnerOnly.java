package io.escrowmq.server.files;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/**
 * Keeps files from the other accounts of the machine. Where the file system knows no such rights,
 * nothing happens.
 */
public final class OwnerOnly {

  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");

  private OwnerOnly() {}

  /**
   * Creates a directory that only its owner can look into; one that exists stays as it is. Missing
   * directories above it get the usual rights.
   */
  public static void create(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    try {
      if (known()) {
        Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(OWNER));
      } else {
        Files.createDirectory(directory);
      }
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(directory)) { // else another thread was faster
        throw e;
      }
    }
  }

  /** The rights of others to a file or directory; empty if they have none or nobody knows. */
  public static Set<PosixFilePermission> rightsOfOthers(Path file) throws IOException {
    if (!known()) {
      return Set.of();
    }
    Set<PosixFilePermission> rights = EnumSet.noneOf(PosixFilePermission.class);
    rights.addAll(Files.getPosixFilePermissions(file));
    rights.removeAll(OWNER);
    return rights;
  }

  /**
   * Takes the rights of all others away.
   *
   * @throws IOException if this account may not, for example because the directory is another's
   */
  public static void tighten(Path directory) throws IOException {
    if (!rightsOfOthers(directory).isEmpty()) {
      Files.setPosixFilePermissions(directory, OWNER);
    }
  }

  /** True if every account of the machine can read the file; group rights are taken as meant. */
  public static boolean everybodyReads(Path file) {
    try {
      return rightsOfOthers(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException e) {
      return false; // who reads it next says why it cannot be read
    }
  }

  private static boolean known() {
    return FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
  }
}
