package io.escrowmq.certificates;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Reloads certificate and key files when their content changes, and holds the value that is built
 * from them, such as a TLS context. If the new content is unusable, for example a key without its
 * certificate because only one file has been replaced so far, the previous value stays in use.
 * Symbolic links are followed on every read. Thread-safe.
 *
 * @param <T> the type of the value built from the files
 */
public final class RenewedFiles<T> {

  /** The maximum file size. A larger file cannot be a certificate or key. */
  private static final long MAX_FILE_BYTES = 1 << 20;

  private final List<Path> files;
  private final Loader<T> loader;
  private List<byte[]> used;
  private volatile T current;
  private volatile String problem = "";

  /** Builds the value from the contents of the files, in their order. */
  @FunctionalInterface
  public interface Loader<T> {
    /**
     * Builds the value.
     *
     * @throws GeneralSecurityException if the content is unusable; an {@code IOException} means the
     *     same
     * @throws IllegalArgumentException if the content is unusable
     */
    T of(List<byte[]> contents) throws IOException, GeneralSecurityException;
  }

  /** The result of checking the files. */
  public enum Outcome {
    /** Nothing has changed since the last check. */
    SAME,
    /** The content has changed, and the new content is in use. */
    RENEWED,
    /** The content has changed and is unusable. {@link RenewedFiles#problem} gives the reason. */
    REFUSED
  }

  /**
   * Reads the files. Blocks.
   *
   * @throws GeneralSecurityException if their content is unusable; the message gives the reason
   * @throws IOException if they cannot be read
   */
  public RenewedFiles(List<Path> files, Loader<T> loader)
      throws IOException, GeneralSecurityException {
    this.files = List.copyOf(files);
    this.loader = loader;
    this.used = read(this.files);
    this.current = loader.of(used);
  }

  /** Returns the value for new connections. */
  public T current() {
    return current;
  }

  /** Returns the reason why the current files are not in use, or empty if they are. */
  public Optional<String> problem() {
    return Optional.of(problem).filter(text -> !text.isEmpty());
  }

  /** Checks whether the files have changed. Blocks. The same problem is reported only once. */
  public synchronized Outcome refresh() {
    String before = problem;
    try {
      List<byte[]> now = read(files);
      boolean changed = !same(now, used);
      if (changed) {
        current = loader.of(now);
        used = now;
      }
      problem = "";
      return changed ? Outcome.RENEWED : Outcome.SAME;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      problem = Objects.requireNonNullElse(e.getMessage(), e.toString());
      return problem.equals(before) ? Outcome.SAME : Outcome.REFUSED;
    }
  }

  private static boolean same(List<byte[]> one, List<byte[]> other) {
    return Arrays.deepEquals(one.toArray(), other.toArray());
  }

  private static List<byte[]> read(List<Path> files) throws IOException {
    List<byte[]> contents = new ArrayList<>();
    for (Path file : files) {
      try {
        if (Files.size(file) > MAX_FILE_BYTES) {
          throw new IOException(file + " is too large to be a certificate or key");
        }
        contents.add(Files.readAllBytes(file));
      } catch (NoSuchFileException e) {
        throw new IOException(file + " does not exist", e);
      } catch (AccessDeniedException e) {
        throw new IOException("this account has no permission to read " + file, e);
      }
    }
    return contents;
  }
}
