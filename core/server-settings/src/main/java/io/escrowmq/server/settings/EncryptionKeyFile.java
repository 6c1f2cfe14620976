package io.escrowmq.server.settings;

import io.escrowmq.broker.encryption.EncryptionKeyException;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the keys that encrypt users' secrets in the store. If the file becomes unusable
 * while the server runs, its last valid content stays in use. Thread-safe.
 */
final class EncryptionKeyFile implements KeyRingSource {

  static final int MAX_BYTES = 64 * 1024;

  private static final Logger log = LoggerFactory.getLogger(EncryptionKeyFile.class);

  private final Path file;
  private Reading last;

  private EncryptionKeyFile(Path file, KeyRing keys) {
    this.file = file;
    this.last = new Reading(Optional.of(file.toString()), keys, Optional.empty());
  }

  /**
   * Reads the file for the first time.
   *
   * @throws NodeStartException if the file is missing, unreadable or invalid
   */
  static EncryptionKeyFile open(Path file) {
    try {
      return new EncryptionKeyFile(file, parse(file));
    } catch (EncryptionKeyException e) {
      throw new NodeStartException(
          "The key file cannot be used",
          SETTING + "=" + file,
          String.valueOf(e.getMessage()),
          e.remedy(),
          e);
    }
  }

  @Override
  public synchronized Reading read() {
    try {
      KeyRing keys = parse(file);
      if (last.problem().isPresent() || !ids(keys).equals(ids(last.keys()))) {
        log.info("the key file {} now has {}", file, ids(keys));
      }
      last = new Reading(last.file(), keys, Optional.empty());
    } catch (EncryptionKeyException e) {
      if (!last.problem().map(Throwable::getMessage).equals(Optional.ofNullable(e.getMessage()))) {
        log.warn(
            "the key file {} cannot be used: {}. The previous keys stay in use, but the server"
                + " would not start again. {}",
            file,
            e.getMessage(),
            e.remedy());
      }
      last = new Reading(last.file(), last.keys(), Optional.of(e));
    }
    return last;
  }

  private static List<String> ids(KeyRing keys) {
    return keys.entries().stream().map(KeyRing.Entry::id).toList();
  }

  private static KeyRing parse(Path file) {
    String text;
    try {
      text = TextFileReader.decode(bytes(file));
    } catch (IOException e) {
      throw new EncryptionKeyException(
          "the file is not text, or " + e.getMessage(), KeyRing.KEY_REMEDY);
    }
    return KeyRing.parse(
        text.lines().map(line -> TextFileReader.strip(line.split("#", 2)[0])).toList());
  }

  private static byte[] bytes(Path file) {
    try {
      if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
        throw new EncryptionKeyException(
            "the path names a directory, a pipe or a device",
            "Name a regular file, because the server reads the keys repeatedly.");
      }
      try (InputStream in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
          throw new EncryptionKeyException("the file is larger than 64 KiB", KeyRing.KEY_REMEDY);
        }
        return bytes;
      }
    } catch (NoSuchFileException e) {
      throw new EncryptionKeyException(
          "the file does not exist",
          "Correct the path, or restore the file. If the store was never encrypted, create the"
              + " file: (umask 077; openssl rand -base64 32 > FILE).");
    } catch (AccessDeniedException e) {
      throw new EncryptionKeyException(
          "the account " + System.getProperty("user.name") + " may not read the file",
          "Let the server's account read the file and enter its directory.");
    } catch (IOException e) {
      throw new EncryptionKeyException(
          "the file cannot be read: " + e, "Specify a text file that the server can read.");
    }
  }
}
