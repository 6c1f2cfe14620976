package io.escrowmq.node.plugin;

import io.escrowmq.node.plugin.InstalledProvider.Kind;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.StorageProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Supplier;

/** The providers on the class path, followed by the providers of the plug-ins. Immutable. */
public final class ProviderRegistry {

  private final Optional<Path> folder;
  private final List<InstalledProvider> providers;

  private ProviderRegistry(Optional<Path> folder, List<InstalledProvider> providers) {
    this.folder = folder;
    this.providers = List.copyOf(providers);
  }

  /**
   * Returns the providers of this process, which the first call loads.
   *
   * @throws PluginException if a provider cannot be loaded
   */
  public static ProviderRegistry installed() {
    return Holder.RESULT.get();
  }

  /** Loads the providers of the class path and of a plug-in folder. */
  static ProviderRegistry load(Optional<Path> folder) {
    List<InstalledProvider> providers = new ArrayList<>();
    try {
      for (Kind kind : Kind.values()) {
        for (Object provider :
            ServiceLoader.load(kind.service(), ProviderRegistry.class.getClassLoader())) {
          providers.add(
              new InstalledProvider(kind, kind.nameOf(provider), provider, Optional.empty()));
        }
      }
    } catch (ServiceConfigurationError e) {
      throw PluginException.brokenCode("the class path", e);
    }
    for (Path plugin : folder.map(PluginFolder::plugins).orElse(List.of())) {
      for (InstalledProvider provider : PluginLoader.load(plugin)) {
        requireUniqueName(plugin, provider, providers);
        providers.add(provider);
      }
    }
    return new ProviderRegistry(folder, providers);
  }

  /** Hyphens do not distinguish names, because settings ignore them. */
  private static void requireUniqueName(
      Path plugin, InstalledProvider added, List<InstalledProvider> others) {
    for (InstalledProvider other : others) {
      if (other.kind() == added.kind()
          && other.name().replace("-", "").equals(added.name().replace("-", ""))) {
        throw new PluginException(
            plugin,
            "the %s '%s' already exists (%s)".formatted(other.kind(), other.name(), other.origin()),
            "Remove " + added.origin() + ", or give its provider another id.");
      }
    }
  }

  /** Returns the plug-in folder; empty if this process has none. */
  public Optional<Path> folder() {
    return folder;
  }

  public List<InstalledProvider> all() {
    return providers;
  }

  /** Returns the providers that come from the plug-in folder. */
  public List<InstalledProvider> fromPlugins() {
    return providers.stream().filter(provider -> provider.jar().isPresent()).toList();
  }

  public List<StorageProvider> engines() {
    return instances(StorageProvider.class);
  }

  public List<ProtocolProvider> protocols() {
    return instances(ProtocolProvider.class);
  }

  private <T> List<T> instances(Class<T> service) {
    return providers.stream()
        .filter(provider -> provider.kind().service() == service)
        .map(provider -> service.cast(provider.instance()))
        .toList();
  }

  /** Also keeps a failure, so that every caller gets the cause instead of a linkage error. */
  private static final class Holder {

    static final Supplier<ProviderRegistry> RESULT = loadOnce();

    private static Supplier<ProviderRegistry> loadOnce() {
      try {
        ProviderRegistry registry =
            load(
                PluginFolder.locate(
                    System.getenv(PluginFolder.VARIABLE),
                    System.getProperty("java.class.path", "")));
        return () -> registry;
      } catch (PluginException e) {
        return () -> {
          throw e;
        };
      }
    }
  }
}
