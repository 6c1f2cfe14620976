package io.escrowmq.packaging;

import com.google.cloud.tools.jib.api.CacheDirectoryCreationException;
import com.google.cloud.tools.jib.api.Containerizer;
import com.google.cloud.tools.jib.api.InvalidImageReferenceException;
import com.google.cloud.tools.jib.api.Jib;
import com.google.cloud.tools.jib.api.JibContainerBuilder;
import com.google.cloud.tools.jib.api.RegistryException;
import com.google.cloud.tools.jib.api.TarImage;
import com.google.cloud.tools.jib.api.buildplan.AbsoluteUnixPath;
import com.google.cloud.tools.jib.api.buildplan.FileEntriesLayer;
import com.google.cloud.tools.jib.api.buildplan.FilePermissions;
import com.google.cloud.tools.jib.api.buildplan.Platform;
import com.google.cloud.tools.jib.api.buildplan.Port;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Writes an installation as a container image file for {@code docker load}, {@code podman load} and
 * {@code skopeo copy docker-archive:...}. Needs neither a container engine nor a network.
 */
final class ContainerImage {

  /** The location of the Java runtime in the image. */
  static final String RUNTIME = "/opt/escrowmq/runtime";

  /** The location of the server's AOT cache, which speeds up the start but is optional. */
  static final String START_CACHE = "/opt/escrowmq/cache/mq-server.aot";

  private static final String HOME = "/opt/escrowmq";
  private static final String DATA = "/var/lib/escrowmq";

  /**
   * The user that runs the server. Numeric, because an image built from scratch has no {@code
   * /etc/passwd}.
   */
  private static final String USER = "10001:10001";

  /** Unlike arguments, the options in this file yield to those of {@code JDK_JAVA_OPTIONS}. */
  private static final String TUNING_FILE = HOME + "/lib/jvm.flags";

  private static final List<String> TUNING =
      List.of(
          "MaxTenuringThreshold=1",
          "G1PeriodicGCInterval=60000",
          "-G1UseAdaptiveIHOP",
          "InitiatingHeapOccupancyPercent=60",
          "G1HeapRegionSize=4m",
          "InlineSmallCode=1000",
          "FreqInlineSize=100",
          "+UseTransparentHugePages",
          "TrimNativeHeapInterval=5000");

  private static final List<String> COMMAND =
      List.of(
          RUNTIME + "/bin/java",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-XX:+UseCompactObjectHeaders",
          "-XX:Flags=" + TUNING_FILE,
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:MaxRAMPercentage=40",
          "-XX:AOTCache=" + START_CACHE,
          "-jar",
          HOME + "/lib/mq-server.jar");

  /**
   * The command that runs the CLI directly, because the image may have no shell for {@code bin/mq}.
   */
  private static final String CLIENT =
      RUNTIME + "/bin/java -jar " + HOME + "/lib/mq-server.jar cli";

  private ContainerImage() {}

  /**
   * Writes the image.
   *
   * @param base the base image file; null for an empty base
   * @param system local folders and files to add, by their paths in the image: the Java runtime
   *     and, without a base, the C library
   * @param scratch a folder for the layers
   */
  static void write(
      InstallationLayout layout,
      @Nullable Path base,
      Map<String, Path> system,
      Path scratch,
      Path target)
      throws IOException {
    FileEntriesLayer.Builder machine = FileEntriesLayer.builder().setName("runtime");
    for (Map.Entry<String, Path> part : system.entrySet()) {
      add(machine, part.getValue(), part.getKey());
    }
    Path empty = Files.createDirectories(scratch.resolve("empty"));
    if (base == null) {
      machine.addEntry(empty, AbsoluteUnixPath.get("/tmp"), FilePermissions.fromOctalString("777"));
    }
    machine.addEntry(
        empty,
        AbsoluteUnixPath.get(DATA),
        FilePermissions.fromOctalString("700"),
        layout.tree().time(),
        USER);
    FileEntriesLayer.Builder programs = FileEntriesLayer.builder().setName("programs");
    add(programs, layout.folder(), HOME);
    add(programs, Files.write(scratch.resolve("jvm.flags"), TUNING), TUNING_FILE);
    try {
      JibContainerBuilder image = base == null ? Jib.fromScratch() : Jib.from(TarImage.at(base));
      describe(image, layout)
          .setFileEntriesLayers(machine.build(), programs.build())
          .containerize(
              Containerizer.to(TarImage.at(target).named("escrowmq:" + layout.tree().version()))
                  .setOfflineMode(true)
                  .setToolName("escrowmq")
                  .setBaseImageLayersCache(scratch.resolve("base-layers"))
                  .setApplicationLayersCache(scratch.resolve("layers")));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (RegistryException
        | CacheDirectoryCreationException
        | ExecutionException
        | InvalidImageReferenceException e) {
      throw new IOException("the container image cannot be written: " + e.getMessage(), e);
    }
  }

  private static JibContainerBuilder describe(
      JibContainerBuilder image, InstallationLayout layout) {
    return image
        .setPlatforms(Set.of(new Platform(JavaRuntimeBuilder.architecture(), "linux")))
        .setCreationTime(layout.tree().time())
        .setEntrypoint(COMMAND)
        .setUser(USER)
        .setWorkingDirectory(AbsoluteUnixPath.get(DATA))
        .setVolumes(AbsoluteUnixPath.get(DATA))
        .setExposedPorts(
            Port.tcp(1883),
            Port.tcp(8080),
            Port.tcp(8081),
            Port.tcp(8082),
            Port.tcp(9876),
            Port.tcp(10909),
            Port.tcp(10911))
        .addEnvironmentVariable("LC_ALL", "C.UTF-8")
        .addEnvironmentVariable("MQ_COMMAND", CLIENT)
        .addEnvironmentVariable("ESCROWMQ_DATA_DIR", DATA + "/data")
        .addLabel("org.opencontainers.image.title", "EscrowMQ")
        .addLabel("org.opencontainers.image.version", layout.tree().version())
        .addLabel("org.opencontainers.image.licenses", "Apache-2.0");
  }

  /** Adds a file, or a folder recursively. */
  private static void add(FileEntriesLayer.Builder layer, Path source, String place)
      throws IOException {
    layer.addEntryRecursive(
        source,
        AbsoluteUnixPath.get(place),
        (file, _) -> permissions(file),
        FileEntriesLayer.DEFAULT_MODIFICATION_TIME_PROVIDER,
        (file, _) -> InstallationLayout.isSettings(file) ? USER : "");
  }

  private static FilePermissions permissions(Path file) {
    if (InstallationLayout.isSettings(file)) {
      return FilePermissions.fromOctalString("640");
    }
    return FilePermissions.fromOctalString(
        Files.isDirectory(file) || Files.isExecutable(file) ? "755" : "644");
  }
}
