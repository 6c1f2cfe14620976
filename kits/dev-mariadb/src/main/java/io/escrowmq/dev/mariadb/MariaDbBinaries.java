package io.escrowmq.dev.mariadb;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The executables of an installed MariaDB.
 *
 * @param server {@code mariadbd}
 * @param installer {@code mariadb-install-db}
 */
record MariaDbBinaries(Path server, Path installer) {

  private static final List<String> FOLDERS =
      List.of(
          "/usr/sbin",
          "/usr/bin",
          "/usr/libexec",
          "/usr/local/sbin",
          "/usr/local/bin",
          "/opt/homebrew/bin");

  private static final List<String> GALERA =
      List.of(
          "/usr/lib/galera/libgalera_smm.so",
          "/usr/lib64/galera/libgalera_smm.so",
          "/usr/lib64/galera-4/libgalera_smm.so");

  /** Returns the Galera replication library, if it is installed. */
  static Optional<Path> galera() {
    return GALERA.stream().map(Path::of).filter(Files::isReadable).findFirst();
  }

  /**
   * Searches the PATH and the usual package directories.
   *
   * @throws IllegalStateException if an executable is missing; the message names the package to
   *     install
   */
  static MariaDbBinaries find() {
    return new MariaDbBinaries(find("mariadbd"), find("mariadb-install-db"));
  }

  private static Path find(String name) {
    List<String> folders = new ArrayList<>();
    String path = System.getenv("PATH");
    if (path != null) {
      folders.addAll(List.of(path.split(Pattern.quote(File.pathSeparator), -1)));
    }
    folders.addAll(FOLDERS);
    Optional<Path> found =
        folders.stream()
            .filter(folder -> !folder.isEmpty())
            .map(folder -> Path.of(folder, name))
            .filter(Files::isExecutable)
            .findFirst();
    return found.orElseThrow(() ->
        new IllegalStateException(
            "%s was not found on the PATH or in %s; install a"
                    .formatted(name, String.join(", ", FOLDERS))
                + " MariaDB server, for example: apt-get install mariadb-server"));
  }
}
