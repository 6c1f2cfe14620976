package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads and compares the segment files of members. */
final class SegmentFiles {

  private static final int HEADER_BYTES = 4096;

  private SegmentFiles() {}

  /**
   * Asserts that both logs have the same segments and frames, from the first position that both
   * still have.
   */
  static void compare(Path first, Path second, long end) {
    long from = Math.max(firstPosition(first), firstPosition(second));
    List<Path> ours = used(first, from, end);
    List<Path> theirs = used(second, from, end);
    assertThat(ours).isNotEmpty();
    assertThat(theirs)
        .map(Path::getFileName)
        .isEqualTo(ours.stream().map(Path::getFileName).toList());
    for (int i = 0; i < ours.size(); i++) {
      int differs = Arrays.mismatch(frames(ours.get(i)), frames(theirs.get(i)));
      assertThat(differs).as("first different byte of %s", theirs.get(i)).isEqualTo(-1);
    }
  }

  /** Bytes of a segment's frames. */
  static byte[] frames(Path segment) {
    try {
      byte[] bytes = Files.readAllBytes(segment);
      return Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Log position of the oldest segment. */
  static long firstPosition(Path directory) {
    return baseOf(new CommitLogEngine().logFiles(directory).getFirst());
  }

  /** Segments from one position to another, without those that were only prepared. */
  static List<Path> used(Path directory, long from, long end) {
    return new CommitLogEngine()
        .logFiles(directory).stream()
            .filter(file -> baseOf(file) >= from && baseOf(file) < end)
            .toList();
  }

  private static long baseOf(Path segment) {
    String name = segment.getFileName().toString();
    return Long.parseLong(name.substring(0, name.indexOf('.')));
  }
}
