package io.escrowmq.node.plugin;

import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.StorageProvider;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * A provider with its origin.
 *
 * @param name the id of an engine or protocol
 * @param instance an implementation of the kind's interface
 * @param jar the plug-in's jar that has the provider; empty for a provider on the class path
 */
public record InstalledProvider(Kind kind, String name, Object instance, Optional<Path> jar) {

  /** The interfaces that are found through {@code META-INF/services}. */
  public enum Kind {
    ENGINE(StorageProvider.class),
    PROTOCOL(ProtocolProvider.class);

    private final Class<?> service;

    Kind(Class<?> service) {
      this.service = service;
    }

    Class<?> service() {
      return service;
    }

    String nameOf(Object provider) {
      return switch (this) {
        case ENGINE -> ((StorageProvider) provider).id();
        case PROTOCOL -> ((ProtocolProvider) provider).id();
      };
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the path of the jar, or "built in". */
  public String origin() {
    return jar.map(Path::toString).orElse("built in");
  }
}
