package io.escrowmq.packaging;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.apache.commons.codec.digest.DigestUtils;
import org.apache.commons.io.FileUtils;

/**
 * The folder that every package contains, with {@code bin}, {@code conf}, {@code lib}, {@code docs}
 * and so on, as installed on an operator's machine.
 *
 * @param folder the folder's location
 * @param tree the source tree from which the folder was built
 */
record InstallationLayout(Path folder, SourceTree tree) {

  /** The programs, named after their modules. Their libraries are in the folder {@code lib/lib}. */
  private static final List<String> PROGRAMS =
      List.of("mq-server", "migration", "storage-check", SourceTree.WORKER);

  private static final List<String> PAGES = List.of("README.md", "CHANGELOG.md", "SECURITY.md");

  /**
   * Creates the folder from scratch.
   *
   * @param target the folder's location; existing contents are deleted
   * @throws IOException also if a program was not built
   */
  static InstallationLayout create(SourceTree tree, Path target) throws IOException {
    FileUtils.deleteDirectory(target.toFile());
    copyFolder(tree.folder().resolve("tools/packaging/src/main/dist"), target);
    Path settings = target.resolve("conf/escrowmq.yaml");
    Files.writeString(settings, Files.readString(settings).replace("./mq ", "mq "));
    copyFolder(tree.folder().resolve("docs"), target.resolve("docs"));
    for (String page : PAGES) {
      Files.copy(tree.folder().resolve(page), target.resolve(page));
    }
    Path readme = target.resolve("README.md");
    Files.writeString(readme, InstalledReadme.of(Files.readString(readme), tree.version()));
    addNotices(tree, target);
    String programs = copyPrograms(tree, target.resolve("lib"));
    Files.writeString(target.resolve("lib/version"), tree.version() + "\n" + programs + "\n");
    BillOfMaterials billOfMaterials = BillOfMaterials.of(tree, PROGRAMS);
    billOfMaterials.write(target);
    Files.setPosixFilePermissions(
        target.resolve("bin/mq"), PosixFilePermissions.fromString("rwxr-xr-x"));
    return new InstallationLayout(target, tree);
  }

  /**
   * Creates the folder of a storage engine that is shipped as a plug-in: its jars, their list and
   * their licences.
   *
   * @param target the folder's location; existing contents are deleted
   */
  static InstallationLayout createPlugin(SourceTree tree, String engine, Path target)
      throws IOException {
    String module = "storage-" + engine;
    BillOfMaterials billOfMaterials = BillOfMaterials.of(tree, List.of(module));
    FileUtils.deleteDirectory(target.toFile());
    copyFolder(tree.target(module).resolve("plugins").resolve(engine), target);
    addNotices(tree, target);
    billOfMaterials.write(target);
    return new InstallationLayout(target, tree);
  }

  /** Copies the files that every package must contain into a package's folder. */
  static void addNotices(SourceTree tree, Path target) throws IOException {
    for (String file : List.of("LICENSE", "NOTICE")) {
      Files.write(target.resolve(file), Files.readAllBytes(tree.folder().resolve(file)));
    }
  }

  /** Returns the relative paths of all files in the folder, sorted. */
  List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return all.filter(Files::isRegularFile)
          .map(folder::relativize)
          .sorted(Comparator.comparing(Path::toString))
          .toList();
    }
  }

  /** Whether the file is the settings file, which may contain passwords. */
  static boolean isSettings(Path file) {
    return file.endsWith("conf/escrowmq.yaml");
  }

  /** Whether the file is an executable. */
  static boolean isProgram(Path file) {
    return file.startsWith("bin");
  }

  /** Copies the programs with their libraries, and returns a checksum of all their bytes. */
  private static String copyPrograms(SourceTree tree, Path lib) throws IOException {

    MessageDigest sum = DigestUtils.getSha256Digest();
    for (String program : PROGRAMS) {
      Path jar = tree.target(program).resolve(program + ".jar");
      if (!Files.exists(jar)) {
        throw new IOException(jar + " is missing: ./mq package builds it");
      }
      // The SQL worker has a folder of its own, so that its SQL library, Apache Calcite, is not
      // among the server's libraries.
      Path home = program.equals(SourceTree.WORKER) ? lib.resolve("worker") : lib;
      Path libraries = Files.createDirectories(home.resolve("lib"));
      copy(jar, home.resolve(jar.getFileName()), sum);
      for (String library : libraries(jar)) {
        Path target = libraries.resolve(Path.of(library).getFileName());
        if (!Files.exists(target)) {
          copy(jar.resolveSibling(library), target, sum);
        }
      }
    }
    return HexFormat.of().formatHex(sum.digest(), 0, 8);
  }

  /**
   * Returns the libraries on the Class-Path of a program's manifest. Listing the build folder
   * instead could include libraries of earlier builds.
   */
  private static List<String> libraries(Path jar) throws IOException {
    try (JarFile program = new JarFile(jar.toFile())) {
      String path = program.getManifest().getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
      return List.of(path.split(" ", -1));
    }
  }

  private static void copy(Path file, Path target, MessageDigest sum) throws IOException {
    try (OutputStream out = new DigestOutputStream(Files.newOutputStream(target), sum)) {
      Files.copy(file, out);
    }
  }

  private static void copyFolder(Path from, Path to) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(from)) {
      files = all.filter(Files::isRegularFile).toList();
    }
    for (Path file : files) {
      Path target = to.resolve(from.relativize(file));
      Files.createDirectories(target.getParent());
      try (InputStream in = Files.newInputStream(file)) {
        Files.copy(in, target);
      }
    }
  }
}
