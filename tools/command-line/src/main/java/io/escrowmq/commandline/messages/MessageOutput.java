package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import tools.jackson.databind.JsonNode;

/** Writes messages to standard output or to the end of a file. Not thread-safe. */
final class MessageOutput implements Closeable {

  private final OutputStream out;
  private final MessageFormatter formatter;
  private final boolean regularFile;
  private final boolean owned;

  private MessageOutput(
      OutputStream out, MessageFormatter formatter, boolean regularFile, boolean owned) {
    this.out = out;
    this.formatter = formatter;
    this.regularFile = regularFile;
    this.owned = owned;
  }

  static MessageOutput toStandardOutput(OutputStream out, MessageFormatter formatter) {
    return new MessageOutput(out, formatter, Files.isRegularFile(Path.of("/dev/stdout")), false);
  }

  /**
   * Opens a file for output. An existing file is appended to, because it may hold the only copy of
   * messages that an earlier run acknowledged.
   */
  static MessageOutput toFile(Path file, MessageFormatter formatter) {
    try {
      requireWholeLines(file);
      if (Files.notExists(file) || Files.isRegularFile(file)) { // closing a named pipe would end it
        OwnerOnlyPermissions.open(file).close();
      }
      OutputStream out = new FileOutputStream(file.toFile(), true);
      boolean regular = Files.isRegularFile(file);
      if (regular) {
        Path folder = file.toRealPath().resolveSibling("");
        try (FileChannel entries = FileChannel.open(folder, StandardOpenOption.READ)) {
          entries.force(true);
        }
      }
      return new MessageOutput(out, formatter, regular, true);
    } catch (IOException e) {
      throw CliException.usage(
          "cannot write " + e.getMessage(), "Check the path and its permissions.");
    }
  }

  private static void requireWholeLines(Path file) throws IOException {
    if (Files.isRegularFile(file) && Files.size(file) > 0) {
      try (RandomAccessFile existing = new RandomAccessFile(file.toFile(), "r")) {
        existing.seek(existing.length() - 1);
        if (existing.read() != '\n') {
          throw new CliException(
              ExitCode.CONFLICT,
              file + " ends with an incomplete line",
              "Remove that line, or name another file. If consume left the line, its message was"
                  + " not acknowledged.");
        }
      }
    }
  }

  /** Writes messages, and passes them to the operating system. */
  void write(Iterable<JsonNode> messages) throws IOException {
    OutputStream buffered = new BufferedOutputStream(out, 1 << 16);
    for (JsonNode message : messages) {
      buffered.write(formatter.format(message, message.path("broker").asString("")));
    }
    buffered.flush();
  }

  /** Makes the written messages durable, if the output is a file. */
  void sync() throws IOException {
    if (regularFile && out instanceof FileOutputStream file) {
      file.getFD().sync();
    }
  }

  /** Whether the output is a pipe or a terminal, whose reader may go away. */
  boolean isStream() {
    return !regularFile && !owned;
  }

  @Override
  public void close() throws IOException {
    if (owned) {
      out.close();
    }
  }
}
