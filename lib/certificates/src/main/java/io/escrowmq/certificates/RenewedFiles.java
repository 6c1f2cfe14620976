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
 * What a server makes of certificates, keys and authorities in files, made anew when their content
 * changes. Content that cannot be used, a key without its certificate for example because only one
 * of the files has been replaced yet, leaves what there was. Symbolic links are followed each time.
 * Thread-safe.
 *
 * @param <T> what is made of the files
 */
public final class RenewedFiles<T> {

  /** Longer files are no certificates. */
  private static final long LONGEST_BYTES = 1 << 20;

  private final List<Path> files;
  private final Use<T> use;
  private List<byte[]> used;
  private volatile T current;
  private volatile String problem = "";

  /** Makes something of the content of the files, in their order. */
  @FunctionalInterface
  public interface Use<T> {
    /**
     * Makes it.
     *
     * @throws GeneralSecurityException if the content cannot be used; so do the others
     * @throws IllegalArgumentException likewise
     */
    T of(List<byte[]> contents) throws IOException, GeneralSecurityException;
  }

  /** What a look at the files found. */
  public enum Outcome {
    /** Nothing that was not known before. */
    SAME,
    /** New content, which is in use now. */
    RENEWED,
    /** New content that cannot be used: {@link RenewedFiles#problem} says why. */
    REFUSED
  }

  /**
   * Reads the files; blocks.
   *
   * @throws GeneralSecurityException if they cannot be used; the message says why
   * @throws IOException likewise
   */
  public RenewedFiles(List<Path> files, Use<T> use) throws IOException, GeneralSecurityException {
    this.files = List.copyOf(files);
    this.use = use;
    this.used = read(this.files);
    this.current = use.of(used);
  }

  /** For connections that begin now. */
  public T current() {
    return current;
  }

  /** Why the files as they are now are not in use; empty if they are. */
  public Optional<String> problem() {
    return Optional.of(problem).filter(text -> !text.isEmpty());
  }

  /** Looks whether the files changed; blocks. The same problem is told once. */
  public synchronized Outcome refresh() {
    String before = problem;
    try {
      List<byte[]> now = read(files);
      boolean changed = !same(now, used);
      if (changed) {
        current = use.of(now);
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
        if (Files.size(file) > LONGEST_BYTES) {
          throw new IOException(file + " is longer than a certificate or key can be");
        }
        contents.add(Files.readAllBytes(file));
      } catch (NoSuchFileException e) {
        throw new IOException(file + " does not exist", e);
      } catch (AccessDeniedException e) {
        throw new IOException("this account may not read " + file, e);
      }
    }
    return contents;
  }
}
