package io.escrowmq.packaging;

import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.commons.io.FileUtils;

/**
 * Builds the files that an image needs to run Java: a runtime without development tools, linked
 * from the running JDK, and the system libraries that the runtime and the storage engines load.
 *
 * @param scratch a working folder
 */
record JavaRuntimeBuilder(Path scratch) {

  /** The modules that servers and operators' tools may use. */
  private static final String MODULES =
      "java.se,jdk.unsupported,jdk.management,jdk.naming.dns,jdk.zipfs,jdk.jfr,jdk.jcmd,jdk.net,"
          + "jdk.charsets,jdk.localedata,jdk.crypto.cryptoki";

  /** A line of ldd, for example {@code libm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x0...)}. */
  private static final Pattern LIBRARY = Pattern.compile("(?m)^\\s*(?:\\S+ => )?(/\\S+) \\(0x");

  /**
   * Debian's copyright notices and licence texts for the system libraries that are copied into an
   * image, relative to /usr/share.
   */
  private static final List<String> NOTICES =
      List.of(
          "doc/libc6/copyright",
          "doc/libgcc-s1/copyright",
          "doc/libstdc++6/copyright",
          "common-licenses/LGPL-2.1",
          "common-licenses/GPL-2",
          "common-licenses/GPL-3");

  private static final Pattern MISSING = Pattern.compile("(?m)^\\s*(\\S+) => not found");

  /** Returns the architecture name used by container images. */
  static String architecture() {
    return isArm() ? "arm64" : "amd64";
  }

  private static boolean isArm() {
    return System.getProperty("os.arch").toLowerCase(Locale.ROOT).equals("aarch64");
  }

  Path link() throws IOException {
    Path runtime = scratch.resolve("java");
    FileUtils.deleteDirectory(runtime.toFile());
    Files.createDirectories(scratch);
    run(
        java("jlink"),
        "--add-modules",
        MODULES,
        "--strip-debug",
        "--no-header-files",
        "--no-man-pages",
        "--output",
        runtime.toString());
    return runtime;
  }

  /**
   * Creates the AOT cache for the container image, which halves the server's start time; an
   * installed server creates its own. The JVM rejects the cache if a file's timestamp or size
   * changes, so the files first get the timestamp that they will have in the image.
   *
   * @param runtime the result of {@link #link}
   */
  Path startCache(InstallationLayout layout, Path runtime) throws IOException {
    for (Path folder : List.of(layout.folder(), runtime)) {
      try (Stream<Path> all = Files.walk(folder)) {
        for (Path file : all.filter(Files::isRegularFile).toList()) {
          Files.setLastModifiedTime(
              file, FileTime.from(FileEntriesLayer.DEFAULT_MODIFICATION_TIME));
        }
      }
    }
    Path cache = scratch.resolve("mq-server.aot");
    Path lib = layout.folder().resolve("lib");
    String script =
        "ROOT=$1 JAVA_HOME=$2 SERVER_JAR=$3 START_CACHE=$4; . \"$1/mq.sh\"; prepare_start_cache"
            + " \"$4.log\"";
    String printed =
        run(
            "/bin/sh",
            "-c",
            script,
            "sh",
            lib.toString(),
            runtime.toString(),
            lib.resolve("mq-server.jar").toString(),
            cache.toString());
    if (!Files.exists(cache)) {
      throw new IOException("the server failed to start while creating its AOT cache: " + printed);
    }
    return cache;
  }

  /**
   * Returns the C library and the other libraries that Java and RocksDB need, by their paths in an
   * image.
   *
   * @throws IOException if this machine is not a Linux with glibc
   */
  Map<String, Path> systemLibraries(InstallationLayout layout) throws IOException {
    if (!Files.exists(Path.of("/usr/bin/ldd"))) {
      throw new IOException(
          "an image without a base needs this machine's C library, which cannot be located"
              + " because ldd is missing: specify a base image with --base, or skip the image"
              + " with --no-image");
    }
    Path rocksdb = rocksdb(layout.folder().resolve("lib/lib"));
    Path jvm = Path.of(System.getProperty("java.home"), "lib", "server", "libjvm.so");
    Map<String, Path> found = new TreeMap<>();
    for (Path user : List.of(rocksdb, jvm)) {
      String text = run("/usr/bin/ldd", user.toString());
      Matcher missing = MISSING.matcher(text);
      if (missing.find()) {
        throw new IOException("this machine lacks " + missing.group(1) + ", which RocksDB needs");
      }
      Matcher library = LIBRARY.matcher(text);
      while (library.find()) {
        found.put(library.group(1), Path.of(library.group(1)).toRealPath());
      }
    }
    for (String notice : NOTICES) {
      Path file = Path.of("/usr/share", notice);
      if (Files.exists(file)) {
        found.put(file.toString(), file.toRealPath());
      }
    }
    return found;
  }

  /** Extracts RocksDB's native library from its jar. */
  private Path rocksdb(Path libraries) throws IOException {
    Path jar;
    try (Stream<Path> all = Files.list(libraries)) {
      jar =
          all.filter(file -> file.getFileName().toString().startsWith("rocksdbjni-"))
              .findFirst()
              .orElseThrow(() -> new IOException("no RocksDB in " + libraries));
    }
    String name = isArm() ? "librocksdbjni-linux-aarch64.so" : "librocksdbjni-linux64.so";
    Path target = scratch.resolve(name);
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      ZipEntry entry = zip.getEntry(name);
      if (entry == null) {
        throw new IOException(jar + " has no " + name);
      }
      Files.write(target, zip.getInputStream(entry).readAllBytes());
    }
    return target;
  }

  private static String java(String tool) {
    return Path.of(System.getProperty("java.home"), "bin", tool).toString();
  }

  private static String run(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int code = process.waitFor();
      if (code != 0) {
        throw new IOException(
            String.join(" ", command) + " exited with code " + code + ": " + text);
      }
      return text;
    } catch (InterruptedException e) {
      process.destroy();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
