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

/** Restricts files to their owner. Does nothing on file systems without POSIX permissions. */
public final class OwnerOnlyPermissions {

  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");

  private OwnerOnlyPermissions() {}

  /**
   * Creates a directory that only its owner can access; an existing directory is left unchanged.
   * Missing parent directories get the default permissions.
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
      if (supportsPosix()) {
        Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(OWNER));
      } else {
        Files.createDirectory(directory);
      }
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(directory)) { // otherwise another thread created it first
        throw e;
      }
    }
  }

  /**
   * Returns the group and other permissions of a file or directory; empty if there are none or the
   * file system has no POSIX permissions.
   */
  public static Set<PosixFilePermission> permissionsOfOthers(Path file) throws IOException {
    if (!supportsPosix()) {
      return Set.of();
    }
    Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
    permissions.addAll(Files.getPosixFilePermissions(file));
    permissions.removeAll(OWNER);
    return permissions;
  }

  /**
   * Removes all group and other permissions.
   *
   * @throws IOException if this account may not change them, for example because another account
   *     owns the directory
   */
  public static void restrictToOwner(Path directory) throws IOException {
    if (!permissionsOfOthers(directory).isEmpty()) {
      Files.setPosixFilePermissions(directory, OWNER);
    }
  }

  /**
   * Whether every account can read the file. Read access for the file's group does not count,
   * because it is assumed to be intentional.
   */
  public static boolean isWorldReadable(Path file) {
    try {
      return permissionsOfOthers(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException e) {
      return false; // the next read reports the error
    }
  }

  private static boolean supportsPosix() {
    return FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
  }
}
