package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The class cache (JEP 483) of test servers, stored beside their jar. It halves the startup time,
 * and tests start and kill hundreds of servers. The first test after a build creates the cache with
 * a server that only runs a warm-up; other test processes wait until the cache exists.
 */
final class AotClassCache {

  private AotClassCache() {}

  /**
   * Returns the JVM option that enables the cache for a JVM with these options, and creates the
   * cache if necessary.
   */
  static synchronized String option(Path jar, List<String> jvmOptions) {
    Path cache = jar.resolveSibling("start-of-tests.aot");
    try (FileChannel file =
            FileChannel.open(
                jar.resolveSibling("start-of-tests.lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock held = file.lock()) {
      if (held.isValid() && (!Files.exists(cache) || isOlder(cache, jar))) {
        make(cache, jar, jvmOptions);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create the class cache for " + jar, e);
    }
    return "-XX:AOTCache=" + cache;
  }

  private static boolean isOlder(Path cache, Path jar) throws IOException {
    FileTime made = Files.getLastModifiedTime(cache);
    Path libraries = jar.resolveSibling("lib");
    return made.compareTo(Files.getLastModifiedTime(jar)) < 0
        || (Files.exists(libraries) && made.compareTo(Files.getLastModifiedTime(libraries)) < 0);
  }

  private static void make(Path cache, Path jar, List<String> jvmOptions) throws IOException {
    Path scratch = Files.createTempDirectory(cache.toAbsolutePath().getParent(), "start-of-tests-");
    Path made = scratch.resolve("cache.aot");
    List<String> options = new ArrayList<>(jvmOptions);
    options.add("-XX:AOTCacheOutput=" + made);
    ServerProcess server =
        ServerProcess.startWarm(jar, scratch.resolve("data"), options, List.of(), false);
    server.sendCommand("rehearse");
    server.end();
    if (!Files.exists(made)) {
      throw new IOException(
          "the JVM wrote no class cache when the server exited:\n" + server.logTail());
    }
    Files.move(made, cache, StandardCopyOption.REPLACE_EXISTING);
    try (Stream<Path> files = Files.walk(scratch)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
