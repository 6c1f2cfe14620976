package io.escrowmq.server.files;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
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
   * Opens a file for writing. A new file is accessible only to its owner from the start, and an
   * existing regular file loses its group and other permissions.
   */
  public static OutputStream open(Path file, OpenOption... options) throws IOException {
    Set<OpenOption> all = new HashSet<>(List.of(options));
    all.addAll(List.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE));
    if (!supportsPosix()) {
      return Files.newOutputStream(file, all.toArray(OpenOption[]::new));
    }
    if (Files.isRegularFile(file) && !permissionsOfOthers(file).isEmpty()) {
      Set<PosixFilePermission> own = new HashSet<>(Files.getPosixFilePermissions(file));
      own.retainAll(OWNER);
      Files.setPosixFilePermissions(file, own);
    }
    var readWrite =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    return Channels.newOutputStream(Files.newByteChannel(file, all, readWrite));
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
