package io.escrowmq.dev.mariadb;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The executables of an installed MariaDB or MySQL.
 *
 * @param installer the command that creates the system tables, with a {@code root} that has no
 *     password
 */
record ServerBinaries(String product, Path server, List<String> installer) {

  /** The environment variable with the path of MySQL's server. */
  private static final String MYSQLD = "MQ_MYSQLD";

  private static final String INSTALL_MARIADB =
      "install a MariaDB server, for example: apt-get install mariadb-server";

  private static final String INSTALL_MYSQL =
      "install MySQL 8.0 or 8.4, for example: micromamba create -p DIR -c conda-forge"
          + " mysql-server=8.4, and set MQ_MYSQLD=DIR/bin/mysqld";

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
  static ServerBinaries mariaDb() {
    return new ServerBinaries(
        "mariadb",
        find("mariadbd", INSTALL_MARIADB),
        List.of(
            find("mariadb-install-db", INSTALL_MARIADB).toString(),
            "--no-defaults",
            "--auth-root-authentication-method=normal",
            "--skip-test-db"));
  }

  /** Like {@link #mariaDb}, but the variable {@code MQ_MYSQLD} takes precedence. */
  static ServerBinaries mySql() {
    String named = System.getenv(MYSQLD);
    Path server = named == null || named.isEmpty() ? find("mysqld", INSTALL_MYSQL) : Path.of(named);
    if (!Files.isExecutable(server)) {
      throw new IllegalStateException(
          MYSQLD + " names no program: " + server + "; " + INSTALL_MYSQL);
    }
    if (isMariaDb(server)) {
      throw new IllegalStateException(server + " is a link to MariaDB; " + INSTALL_MYSQL);
    }
    Path absolute = server.toAbsolutePath();
    return new ServerBinaries(
        "mysql", absolute, List.of(absolute.toString(), "--no-defaults", "--initialize-insecure"));
  }

  private static boolean isMariaDb(Path server) {
    try {
      return server.toRealPath().endsWith("mariadbd");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot resolve " + server, e);
    }
  }

  private static Path find(String name, String remedy) {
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
            "%s was not found on the PATH or in %s; %s"
                .formatted(name, String.join(", ", FOLDERS), remedy)));
  }
}
