package io.escrowmq.job.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A small memory-mapped file in which the SQL worker records which jobs are currently running code.
 * Each uninterrupted period of a job's work is a time slice; the server uses the file to find a job
 * whose slice does not end. The server can read the file even if the worker hangs or has run out of
 * memory, and a time slice costs no system call. Thread-safe.
 *
 * <p>Each slot has the slice's number (int64; 0 if the slot is free), the length of the job's name
 * (int8), and the name.
 */
public final class TimeSliceFile {
  private static final int SLOT_BYTES = 64;

  private final ByteBuffer slots;
  private final Map<Thread, Integer> positions = new HashMap<>();
  private long lastNumber;

  /** A time slice that has started and has not ended. */
  public record ActiveSlice(long number, String job) {}

  /** Maps a file that {@link #create} has written. */
  public TimeSliceFile(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      slots = channel.map(FileChannel.MapMode.READ_WRITE, 0, channel.size());
    }
  }

  /** Writes a new file with a free slot for each concurrent slice. */
  public static void create(Path file, int cores) throws IOException {
    // Delete the old file instead of overwriting it, because the worker of a killed server may
    // still have that file mapped.
    Files.deleteIfExists(file);
    Files.write(file, new byte[cores * SLOT_BYTES]);
  }

  /** Returns the slices in a file. */
  public static List<ActiveSlice> read(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    List<ActiveSlice> active = new ArrayList<>();
    for (int position = 0; position < bytes.length; position += SLOT_BYTES) {
      long number = ByteBuffer.wrap(bytes).getLong(position);
      if (number != 0) {
        active.add(
            new ActiveSlice(
                number,
                new String(bytes, position + Long.BYTES + 1, bytes[position + Long.BYTES], UTF_8)));
      }
    }
    return active;
  }

  /** Returns the number of slices that may run at the same time. */
  public int cores() {
    return slots.capacity() / SLOT_BYTES;
  }

  /** Records that the current thread starts a time slice of the job. */
  public synchronized void begin(String job) {
    int position = 0;
    while (slots.getLong(position) != 0) {
      position += SLOT_BYTES;
    }
    byte[] name = job.getBytes(UTF_8);
    slots
        .put(position + Long.BYTES, (byte) name.length)
        .put(position + Long.BYTES + 1, name)
        .putLong(position, ++lastNumber);
    positions.put(Thread.currentThread(), position);
  }

  /** Records the end of the current thread's slice. */
  public synchronized void end() {
    slots.putLong(requireNonNull(positions.remove(Thread.currentThread())), 0);
  }
}
