package io.escrowmq.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The description of a backup, stored in the file {@code manifest} of its folder. During the backup
 * the file only marks the backup as unfinished; it is replaced atomically when all other files are
 * durable.
 *
 * <pre>
 * escrowmq-backup 1
 * engine commitlog
 * taken-at 2026-12-20T23:40:12.345Z
 * file 16777216 - finished log/00000000000000000000.seg
 * file 24 5f3a91c2 - durable-mark
 * end 1a2b3c4d
 * </pre>
 *
 * The backup contains every write that was acknowledged before {@code taken-at}.
 */
record BackupManifest(String engine, Instant takenAt, List<BackupFile> files) {

  private static final String FILE = "manifest";
  private static final String FORMAT = "escrowmq-backup ";
  private static final int VERSION = 1;
  private static final String UNFINISHED = "unfinished";
  private static final String NONE = "-";
  private static final String FINISHED = "finished";
  private static final String END = "end ";

  BackupManifest {
    files = List.copyOf(files);
  }

  /** Marks the folder as an unfinished backup. */
  static void begin(Path folder) throws IOException {
    replace(folder, FORMAT + VERSION + "\n" + UNFINISHED + "\n");
  }

  /** Whether the folder contains a backup, finished or not. */
  static boolean isIn(Path folder) {
    return Files.isRegularFile(folder.resolve(FILE));
  }

  /** Writes the manifest, which marks the backup as complete. */
  void write(Path folder) throws IOException {
    StringBuilder text = new StringBuilder(FORMAT + VERSION + "\n");
    text.append("engine ").append(engine).append("\ntaken-at ").append(takenAt).append('\n');
    for (BackupFile file : files) {
      text.append("file ").append(file.bytes()).append(' ');
      text.append(file.checksum().isPresent() ? hex(file.checksum().getAsLong()) : NONE);
      text.append(' ').append(file.finished() ? FINISHED : NONE);
      text.append(' ').append(file.name()).append('\n');
    }
    replace(folder, text + END + hex(checksum(text.toString())) + "\n");
  }

  /**
   * Reads a manifest; returns empty if the backup is unfinished. Throws if the manifest is missing,
   * damaged or from a newer server.
   */
  static Optional<BackupManifest> read(Path folder) throws IOException {
    if (!isIn(folder)) {
      throw new BackupException(
          BackupException.Reason.NOT_FOUND,
          folder + " is not a backup: it has no file named " + FILE,
          "Specify the folder that './mq backup' created.");
    }
    String text = new String(Files.readAllBytes(folder.resolve(FILE)), UTF_8);
    List<String> lines = text.lines().toList();
    String first = lines.isEmpty() ? "" : lines.getFirst();
    if (first.startsWith(FORMAT) && !first.equals(FORMAT + VERSION)) {
      throw new BackupException(
          BackupException.Reason.DAMAGED,
          folder
              + " has the format '"
              + first
              + "', but this server reads only '"
              + FORMAT
              + VERSION
              + "'",
          "Restore it with the newer server that made it.");
    }
    if (lines.equals(List.of(FORMAT + VERSION, UNFINISHED))) {
      return Optional.empty();
    }
    int end = text.lastIndexOf(END);
    if (end < 0
        || !text.substring(end).equals(END + hex(checksum(text.substring(0, end))) + "\n")) {
      throw damaged(folder, null);
    }
    try {
      return Optional.of(parsed(lines.subList(1, lines.size() - 1)));
    } catch (IllegalArgumentException | DateTimeException | IndexOutOfBoundsException e) {
      throw damaged(folder, e);
    }
  }

  /** Returns the total size of all files. */
  long bytes() {
    return files.stream().mapToLong(BackupFile::bytes).sum();
  }

  private static BackupManifest parsed(List<String> lines) {
    String engine = valueOf("engine ", lines.get(0));
    Instant takenAt = Instant.parse(valueOf("taken-at ", lines.get(1)));
    List<BackupFile> files = new ArrayList<>();
    for (String line : lines.subList(2, lines.size())) {
      String[] parts = valueOf("file ", line).split(" ", 4);
      OptionalLong checksum =
          parts[1].equals(NONE)
              ? OptionalLong.empty()
              : OptionalLong.of(HexFormat.fromHexDigitsToLong(parts[1]));
      files.add(
          new BackupFile(
              requireRelative(parts[3]),
              Long.parseLong(parts[0]),
              checksum,
              parts[2].equals(FINISHED)));
    }
    return new BackupManifest(engine, takenAt, files);
  }

  /** Rejects a path that leads out of the folder. */
  private static String requireRelative(String name) throws InvalidPathException {
    Path path = Path.of(name);
    if (path.isAbsolute() || !path.normalize().equals(path) || path.startsWith("..")) {
      throw new IllegalArgumentException("the manifest lists a file outside the backup: " + name);
    }
    return name;
  }

  private static String valueOf(String key, String line) {
    if (!line.startsWith(key)) {
      throw new IllegalArgumentException("'" + key + "' is missing in: " + line);
    }
    return line.substring(key.length());
  }

  private static BackupException damaged(Path folder, @Nullable Exception e) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        folder + " is damaged: its file " + FILE + " does not match its checksum",
        "Use another backup.",
        e);
  }

  private static long checksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(UTF_8));
    return crc.getValue();
  }

  private static String hex(long checksum) {
    return HexFormat.of().toHexDigits((int) checksum);
  }

  private static void replace(Path folder, String text) throws IOException {
    Path fresh = folder.resolve(FILE + ".new");
    Files.write(fresh, text.getBytes(UTF_8));
    try (FileChannel channel = FileChannel.open(fresh, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(fresh, folder.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    FileTree.sync(folder);
  }
}
