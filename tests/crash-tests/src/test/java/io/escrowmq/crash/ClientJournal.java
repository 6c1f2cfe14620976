package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A file in which client processes record their events, so that the records survive a kill. All
 * clients append to one file, so the lines are in chronological order. Thread-safe.
 */
final class ClientJournal {

  private final Path path;
  private final FileChannel end;
  private long read;

  /** What happened to a message. */
  enum Event {
    /** The message is about to be sent. */
    ATTEMPTED,
    /** The send failed; the message may or may not be stored. */
    FAILED,
    /** The server acknowledged an ordered message. */
    ORDERED,
    /** The server acknowledged a delayed message. */
    DELAYED,
    /** The local transaction committed. Either the sender or a check-back may tell the server. */
    COMMITTED,
    /** The local transaction rolled back. */
    ROLLED_BACK,
    /** The server rejected an attempt to reverse the transaction's decision. */
    UPHELD,
    /** The server accepted the opposite decision, which is a violation. */
    REVERSED,
    /** A consumer received the message. */
    TAKEN,
    /** The sender has stopped sending. This event refers to no message. */
    QUIET
  }

  /** One line of the file. */
  record Entry(Event event, String key) {}

  ClientJournal(Path path) {
    this.path = path;
    try {
      end = FileChannel.open(path, CREATE, WRITE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void write(Event event, String key) {
    try {
      int _ = end.write(ByteBuffer.wrap((event + " " + key + "\n").getBytes(UTF_8)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the entries that any client has appended since the last call. */
  synchronized List<Entry> more() {
    try (InputStream in = Files.newInputStream(path)) {
      in.skipNBytes(read);
      String text = new String(in.readAllBytes(), UTF_8);
      String whole = text.substring(0, text.lastIndexOf('\n') + 1);
      read += whole.getBytes(UTF_8).length;
      return whole.lines().map(ClientJournal::entry).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Entry entry(String line) {
    int blank = line.indexOf(' ');
    return new Entry(Event.valueOf(line.substring(0, blank)), line.substring(blank + 1));
  }
}
