package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TarArchiveIT {

  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir private Path directory;

  @Test
  void theSameFilesMakeTheSameBytes() throws IOException {
    Path first = archive("first", List.of("bin/mq", "lib/b", "lib/a"), "rw-r--r--");
    Path second = archive("second", List.of("lib/a", "lib/b", "bin/mq"), "rwxrwx---");
    assertThat(first).hasSameBinaryContentAs(second);
  }

  @Test
  void theSettingsAreNotForEveryAccount() throws Exception {
    Path archive = archive("closed", List.of("conf/escrowmq.yaml", "docs/a.md"), "rw-r--r--");
    assertThat(Commands.succeed("tar", "-tvzf", archive.toString()).lines())
        .anyMatch(line -> line.startsWith("-rw-r----- ") && line.endsWith("/conf/escrowmq.yaml"))
        .anyMatch(line -> line.startsWith("-rw-r--r-- ") && line.endsWith("/docs/a.md"));
  }

  private Path archive(String name, List<String> files, String rights) throws IOException {
    Path folder = directory.resolve(name);
    for (String file : files) {
      Path path = folder.resolve(file);
      Files.createDirectories(path.getParent());
      Files.writeString(path, "text of " + file);
      Files.setLastModifiedTime(path, FileTime.from(TIME.plusSeconds(name.length())));
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(rights));
    }
    Path target = directory.resolve(name + ".tar.gz");
    SourceTree tree = new SourceTree(directory, "1", TIME);
    TarArchive.write(new InstallationLayout(folder, tree), "escrowmq-1", target);
    return target;
  }
}
