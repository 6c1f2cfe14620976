package io.escrowmq.node.plugin;

import java.io.IOException;
import java.io.InputStream;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The class loader of one plug-in, which sees the JDK, the SPIs, the SLF4J API and its own jars.
 * The SPIs and SLF4J always come from the server, even if the plug-in has copies of them.
 */
final class PluginClassLoader extends URLClassLoader {

  private static final ClassLoader SERVER = PluginClassLoader.class.getClassLoader();

  /** The protocol SPI exposes types of the stream coordinator. */
  private static final Pattern SPI =
      Pattern.compile("io\\.escrowmq\\.(spi|stream\\.coordinator)\\..+");

  private static final Pattern KIT = Pattern.compile("io\\.escrowmq\\.spi\\.\\w+\\.testkit\\..+");
  private static final Pattern LOGGING =
      Pattern.compile("org\\.slf4j\\.((event|helpers|spi)\\.)?[^.]+");

  static {
    registerAsParallelCapable();
  }

  private final Path folder;

  PluginClassLoader(Path folder, List<Path> jars) {
    super(
        "plugin-" + folder.getFileName(),
        jars.stream().map(PluginClassLoader::url).toArray(URL[]::new),
        getPlatformClassLoader());
    this.folder = folder;
  }

  static boolean isSpi(String className) {
    return SPI.matcher(className).matches() && !isContractKit(className);
  }

  static boolean isContractKit(String className) {
    return KIT.matcher(className).matches();
  }

  Path folder() {
    return folder;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    return isShared(name) ? SERVER.loadClass(name) : super.loadClass(name, resolve);
  }

  /** Opens the file from which a class would be loaded. Returns null if the class is missing. */
  @Nullable InputStream openClassFile(String className) {
    return (isShared(className) ? SERVER : this).getResourceAsStream(classFile(className));
  }

  /** Returns the file names of the plug-in's jars that contain a class. */
  List<String> jarsWith(String className) throws IOException {
    return Collections.list(findResources(classFile(className))).stream()
        .map(url -> URI.create(url.getPath()).getPath())
        .map(path -> path.replaceFirst(".*/([^/]+)!/.*", "$1"))
        .toList();
  }

  private static boolean isShared(String className) {
    return isSpi(className) || LOGGING.matcher(className).matches();
  }

  private static String classFile(String className) {
    return className.replace('.', '/') + ".class";
  }

  private static URL url(Path jar) {
    try {
      return jar.toUri().toURL();
    } catch (MalformedURLException e) {
      throw PluginException.unreadable(jar, e);
    }
  }
}
