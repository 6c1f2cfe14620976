package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.node.NodeSettings;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * Starts nodes that run only the protocols under test, whose providers are found by {@link
 * ServiceLoader} on the test class path. The shared node runs in the test's own JVM, so that it can
 * be debugged. A node that is to be killed runs in a separate JVM. Stateless.
 */
public final class KitNodes implements ServerUnderTest.Source {

  static final Login ADMINISTRATOR = new Login("administrator", "secret-of-the-administrator");

  @Override
  public ServerUnderTest.Shared shared(List<ProtocolUnderTest> protocols) {
    Path directory = temporary("shared");
    return new SharedNode(settings(directory, protocols).withStorageType("memory"), directory);
  }

  @Override
  public ServerUnderTest.Mortal mortal(List<ProtocolUnderTest> protocols) {
    return new ChildNode(temporary("mortal"), protocols);
  }

  private static Path temporary(String purpose) {
    try {
      return Files.createTempDirectory("escrowmq-kit-" + purpose + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static NodeSettings settings(Path directory, List<ProtocolUnderTest> protocols) {
    NodeSettings settings = settings(directory);
    for (ProtocolUnderTest protocol : protocols) {
      settings = settings.withProtocol(protocol.id(), protocol.options());
    }
    return settings;
  }

  /** Returns the settings of a node that requires authentication and has all protocols disabled. */
  static NodeSettings settings(Path directory) {
    User administrator = user(ADMINISTRATOR, User.Type.SUPER);
    NodeSettings settings = NodeSettings.defaults(directory);
    for (ProtocolProvider provider : ServiceLoader.load(ProtocolProvider.class)) {
      settings = settings.withProtocol(provider.id(), Map.of(NodeSettings.ENABLED, "false"));
    }
    return settings.withBroker(
        settings.broker().withSecurity(new SecuritySettings(true, Optional.of(administrator))));
  }

  static User user(Login login, User.Type type) {
    return new User(login.user(), new Secret(login.secret()), type, User.Status.ENABLED);
  }
}
