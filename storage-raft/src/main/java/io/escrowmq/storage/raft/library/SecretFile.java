package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.Set;

/**
 * A member's secret, in a file that only the member's account can read, at a path without links.
 * The secret is 32 random bytes in hexadecimal. The file is read again for each connection.
 */
record SecretFile(Path path) {

  /** The name of every member's secret file. No file with another name is ever read as a secret. */
  static final String NAME = "member.secret";

  private static final int SECRET_BYTES = 32;
  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rw-------");

  /**
   * Returns the secret file of a member that keeps its files in this folder, creating it if
   * necessary.
   */
  static SecretFile in(Path folder) throws IOException {
    Disk.real().createDirectories(folder);
    SecretFile file = new SecretFile(folder.toRealPath().resolve(NAME));
    if (!file.isUsable()) {
      file.create();
    }
    return file;
  }

  private boolean isUsable() {
    try {
      return read().length == SECRET_BYTES;
    } catch (IOException e) {
      return false; // missing, damaged or readable by others: a new secret replaces it
    }
  }

  private void create() throws IOException {
    Path next = path.resolveSibling(NAME + ".next");
    Files.deleteIfExists(next);
    if (supportsPosixPermissions(path)) {
      Files.createFile(next, PosixFilePermissions.asFileAttribute(OWNER));
    }
    AtomicFileWriter.write(path, HexFormat.of().formatHex(MemberRandomness.bytes(SECRET_BYTES)));
  }

  private static boolean supportsPosixPermissions(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /**
   * Reads the secret. Throws if this account cannot read the file, or if other accounts have access
   * to it.
   */
  byte[] read() throws IOException {
    if (supportsPosixPermissions(path)) {
      PosixFileAttributes attributes =
          Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      if (!attributes.isRegularFile() || !OWNER.containsAll(attributes.permissions())) {
        throw new IOException(path + " is not a regular file accessible only to its owner");
      }
    }
    if (Files.size(path) != 2L * SECRET_BYTES) {
      throw new IOException(path + " does not contain a valid secret");
    }
    try {
      return HexFormat.of().parseHex(Files.readString(path, StandardCharsets.US_ASCII));
    } catch (IllegalArgumentException e) {
      throw new IOException(path + " does not contain a valid secret", e);
    }
  }

  /**
   * Reads another member's secret from the path that the member named. This account must own the
   * file, because a file created by another account proves nothing.
   */
  byte[] readOther(Path named) throws IOException {
    if (!named.isAbsolute() || !named.endsWith(NAME)) {
      throw new IOException(named + " is not a member's secret file");
    }
    if (!Files.getOwner(named, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
      throw new IOException(named + " belongs to another account");
    }
    return new SecretFile(named).read();
  }
}
