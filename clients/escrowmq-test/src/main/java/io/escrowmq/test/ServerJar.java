package io.escrowmq.test;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.CodeSource;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.jspecify.annotations.Nullable;

/**
 * Locates the server's jar. It is nested in this library's jar, which keeps the server's classes
 * off the test class path, and is extracted once per version.
 */
final class ServerJar {

  /** The system property that selects another server jar, for server developers. */
  private static final String PROPERTY = "escrowmq.server.jar";

  private static final String INSIDE = "escrowmq-server/";
  private static final String NAME = "mq-server.jar";

  private ServerJar() {}

  /** Returns the path of the server's jar. */
  static Path path() {
    @Nullable String named = System.getProperty(PROPERTY);
    return named == null ? unpacked(library()) : Path.of(named);
  }

  private static Path library() {
    @Nullable CodeSource source = ServerJar.class.getProtectionDomain().getCodeSource();
    try {
      Path library = source == null ? Path.of("") : Path.of(source.getLocation().toURI());
      if (Files.isRegularFile(library)) {
        return library;
      }
      throw missing(library);
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  private static IllegalStateException missing(Path library) {
    return new IllegalStateException(
        "No server jar was found in "
            + library
            + ". Set the system property "
            + PROPERTY
            + " to the mq-server.jar of a build; mq-server-testing.jar must be in the same"
            + " directory.");
  }

  private static Path unpacked(Path library) {
    try (JarFile jar = new JarFile(library.toFile())) {
      List<JarEntry> files =
          jar.stream()
              .filter(entry -> entry.getName().startsWith(INSIDE) && !entry.isDirectory())
              .toList();
      if (files.isEmpty()) {
        throw missing(library);
      }
      Path home =
          cache()
              .resolve(
                  Integer.toHexString(files.stream().map(JarEntry::getCrc).toList().hashCode()));
      Files.createDirectories(home);
      try (FileChannel file =
              FileChannel.open(
                  home.resolve("unpacking"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
          FileLock lock = file.lock()) {
        if (lock.isValid() && !Files.exists(home.resolve(NAME))) {
          unpack(jar, files, home);
        }
      }
      return home.resolve(NAME);
    } catch (IOException e) {
      throw new UncheckedIOException("the server cannot be unpacked from " + library, e);
    }
  }

  /**
   * Extracts the server's files. The main jar is moved into place last, so its presence proves that
   * the extraction is complete.
   */
  private static void unpack(JarFile jar, List<JarEntry> files, Path home) throws IOException {
    for (JarEntry entry : files) {
      Path target = home.resolve(entry.getName().substring(INSIDE.length())).normalize();
      if (!target.startsWith(home)) {
        throw new IOException(
            "the jar entry is outside the server's directory: " + entry.getName());
      }
      Files.createDirectories(target.getParent());
      Path temporary = target.resolveSibling(target.getFileName() + ".new");
      try (InputStream content = jar.getInputStream(entry)) {
        Files.copy(content, temporary, StandardCopyOption.REPLACE_EXISTING);
      }
      if (!target.getFileName().toString().equals(NAME)) {
        Files.move(temporary, target, StandardCopyOption.REPLACE_EXISTING);
      }
    }
    Files.move(home.resolve(NAME + ".new"), home.resolve(NAME));
  }

  private static Path cache() {
    return Path.of(System.getProperty("user.home"), ".cache", "escrowmq", "test-servers");
  }
}
