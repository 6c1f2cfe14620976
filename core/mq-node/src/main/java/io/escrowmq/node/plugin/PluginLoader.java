package io.escrowmq.node.plugin;

import io.escrowmq.node.plugin.InstalledProvider.Kind;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.regex.Pattern;

/** Verifies one plug-in, and instantiates its providers. */
final class PluginLoader {

  /** Ids and the names of options become parts of settings, and an id also names a directory. */
  private static final Pattern ID = Pattern.compile("[a-z][a-z0-9-]*");

  private static final Pattern OPTION = Pattern.compile(ID + "(\\." + ID + ")*");

  private PluginLoader() {}

  /** Returns at least one provider. The class loader stays open for the life of the process. */
  static List<InstalledProvider> load(Path folder) {
    List<Path> jars = PluginFolder.jars(folder);
    PluginClassLoader loader = new PluginClassLoader(folder, jars);
    jars.forEach(new PluginVerifier(loader)::verify);
    List<InstalledProvider> providers = instantiateAll(loader);
    if (providers.isEmpty()) {
      throw new PluginException(
          folder,
          "no jar declares an engine or a protocol",
          "Name the provider's class in META-INF/services/%s or %s, or remove the folder."
              .formatted(StorageProvider.class.getName(), ProtocolProvider.class.getName()));
    }
    return providers;
  }

  private static List<InstalledProvider> instantiateAll(PluginClassLoader loader) {
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      List<InstalledProvider> providers = new ArrayList<>();
      for (Kind kind : Kind.values()) {
        for (Object provider : ServiceLoader.load(kind.service(), loader)) {
          // A bundled contract kit must not add its reference engine, which keeps no data.
          if (!PluginClassLoader.isContractKit(provider.getClass().getName())) {
            providers.add(describe(kind, provider, loader));
          }
        }
      }
      return providers;
    } catch (PluginException e) {
      throw e;
    } catch (IOException | RuntimeException | LinkageError | ServiceConfigurationError e) {
      throw PluginException.brokenCode(loader.folder().toString(), e);
    } finally {
      thread.setContextClassLoader(previous);
    }
  }

  private static InstalledProvider describe(Kind kind, Object provider, PluginClassLoader loader)
      throws IOException {
    String className = provider.getClass().getName();
    List<String> jars = loader.jarsWith(className);
    if (jars.size() > 1) {
      throw new PluginException(
          loader.folder(),
          className + " is in several jars: " + String.join(", ", jars),
          "Keep only one version of the plug-in.");
    }
    Path jar = loader.folder().resolve(jars.getFirst());
    if (provider instanceof StorageProvider engine) {
      requireValidNames(jar, engine.id(), engine.options());
    }
    if (provider instanceof ProtocolProvider protocol) {
      requireValidNames(jar, protocol.id(), protocol.options());
    }
    return new InstalledProvider(
        kind, kind.nameOf(provider), ContextLoaderProxy.wrap(provider, loader), Optional.of(jar));
  }

  private static void requireValidNames(Path jar, String id, List<StorageOption> options) {
    requireMatch(jar, ID, id);
    options.forEach(option -> requireMatch(jar, OPTION, option.setting()));
  }

  private static void requireMatch(Path jar, Pattern form, String name) {
    if (!form.matcher(name).matches()) {
      throw new PluginException(
          jar,
          "'" + name + "' cannot be part of a setting's name",
          "Use lower-case letters, digits and hyphens in ids and options, and begin with a letter.");
    }
  }
}
