package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Who looks for a class finds it among few others. */
final class PackageSizeTest {

  private static final int MAX_FILES = 50;
  private static final String SOURCES = "/src/main/java/";

  /**
   * Programs of users name their public classes, so these cannot move. The others could move only
   * by becoming public, and thus promised.
   */
  private static final Set<String> PROMISED =
      Set.of("io.escrowmq.spi.protocol", "io.escrowmq.spi.storage");

  @Test
  void packagesStaySmall() throws IOException {
    Map<String, Integer> files = filesByPackage(Repository.ROOT);
    assertThat(files).containsKey("io.escrowmq.spi.storage");

    files.keySet().removeAll(PROMISED);
    files.values().removeIf(count -> count <= MAX_FILES);

    assertThat(files)
        .as(
            "packages with more than %s files: move what belongs together into a package of its"
                + " own, or put into one file what is one job",
            MAX_FILES)
        .isEmpty();
  }

  private static Map<String, Integer> filesByPackage(Path repository) throws IOException {
    Map<String, Integer> files = new TreeMap<>();
    Files.walkFileTree(
        repository,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            String name = folder.getFileName().toString();
            boolean isHidden = name.startsWith(".") && !folder.equals(repository);
            return isHidden || Set.of("target", "node_modules").contains(name)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String folder = file.getParent().toString().replace('\\', '/');
            int sources = folder.indexOf(SOURCES);
            String name = file.getFileName().toString();
            if (sources >= 0 && name.endsWith(".java") && !name.equals("package-info.java")) {
              String owner = folder.substring(sources + SOURCES.length()).replace('/', '.');
              files.merge(owner, 1, Integer::sum);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
