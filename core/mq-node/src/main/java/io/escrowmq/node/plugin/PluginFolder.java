package io.escrowmq.node.plugin;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Locates the plug-in folder, and lists its contents, which have the form {@code NAME/*.jar}. */
final class PluginFolder {

  /** The environment variable that names the folder. Child processes inherit the variable. */
  static final String VARIABLE = "MQ_PLUGINS";

  private PluginFolder() {}

  /**
   * Returns the folder that {@code variable} names, or else the folder of the installation whose
   * {@code lib} has the first entry of the class path. A class's code source cannot be used,
   * because it names the folder in which the AOT cache was created.
   */
  static Optional<Path> locate(@Nullable String variable, String classPath) {
    if (variable != null && !variable.isBlank()) {
      return Optional.of(Path.of(variable).toAbsolutePath());
    }
    Path program = Path.of(classPath.split(File.pathSeparator, 2)[0]).toAbsolutePath();
    Path folder = program.resolve("../../plugins").normalize();
    return Files.exists(program.resolveSibling("mq.sh"))
            && Files.exists(folder, LinkOption.NOFOLLOW_LINKS)
        ? Optional.of(folder)
        : Optional.empty();
  }

  /** Returns the folders of the plug-ins, sorted by name. */
  static List<Path> plugins(Path folder) {
    if (Files.notExists(folder) || Files.isRegularFile(folder)) {
      throw new PluginException(
          folder, "there is no such folder", "Create the folder, or correct " + VARIABLE + ".");
    }
    List<Path> plugins = new ArrayList<>();
    for (Path entry : entries(folder)) {
      if (!Files.isRegularFile(entry)) {
        plugins.add(entry);
      } else if (isJar(entry)) {
        throw new PluginException(
            entry,
            "each plug-in needs a folder of its own",
            "Move the jar into " + folder.resolve("NAME") + ".");
      }
    }
    return plugins;
  }

  /** Returns the jars of a plug-in, sorted by name. */
  static List<Path> jars(Path plugin) {
    List<Path> jars = entries(plugin).stream().filter(PluginFolder::isJar).toList();
    if (jars.isEmpty()) {
      throw new PluginException(
          plugin,
          "the folder has no jar",
          "Put the plug-in's jars directly into the folder, or remove the folder.");
    }
    // If the plug-in's folder exists, cp -r puts a new version into a subfolder.
    for (Path entry : entries(plugin)) {
      if (Files.isDirectory(entry) && entries(entry).stream().anyMatch(PluginFolder::isJar)) {
        throw new PluginException(
            entry,
            "jars in a subfolder are not loaded",
            "Put the jars of one version directly into " + plugin + ", and remove the subfolder.");
      }
    }
    return jars;
  }

  /** Omits the entries that file systems, macOS and the volumes of Kubernetes add. */
  private static List<Path> entries(Path folder) {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries
          .filter(entry -> !entry.getFileName().toString().startsWith("."))
          .filter(entry -> !entry.endsWith("lost+found"))
          .sorted()
          .toList();
    } catch (IOException | UncheckedIOException e) {
      throw PluginException.unreadable(folder, e);
    }
  }

  private static boolean isJar(Path file) {
    return file.toString().toLowerCase(Locale.ROOT).endsWith(".jar");
  }
}
