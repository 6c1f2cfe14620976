package io.escrowmq.job.worker;

import io.escrowmq.sql.SqlFunction;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/** Loads the Java functions from the jars in {@code escrowmq.jobs.functions-dir}. */
final class FunctionLoader {
  private FunctionLoader() {}

  static List<SqlFunction> load(Path folder) throws IOException {
    List<Path> jars;
    try (Stream<Path> files = Files.list(folder)) {
      jars =
          files
              .filter(file -> file.getFileName().toString().matches("(?i)[^.].*\\.jar"))
              .sorted()
              .toList();
    }
    List<URL> urls = new ArrayList<>();
    for (Path jar : jars) {
      // Open each jar to verify it, because a class loader would skip a damaged jar silently.
      try (JarFile _ = new JarFile(jar.toFile())) {
        urls.add(jar.toUri().toURL());
      } catch (IOException e) {
        throw new IOException(jar + " is not a readable jar; replace or remove the file", e);
      }
    }
    ClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), SqlFunction.class.getClassLoader());
    return ServiceLoader.load(SqlFunction.class, loader).stream()
        .map(ServiceLoader.Provider::get)
        .toList();
  }
}
