package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Properties;
import org.junit.jupiter.api.Test;

final class DriverConnectionsTest {
  /** A second copy of the engine is in the state of a server whose drivers were not discovered. */
  @Test
  void driversAreFoundAfterAnotherClassLoaderHasInitializedDriverManager() throws Exception {
    assertThat(DriverManager.drivers()).isNotEmpty();
    URL[] jars = {locationOf(DriverConnections.class), locationOf(Class.forName("org.h2.Driver"))};
    try (URLClassLoader server = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Method open =
          server
              .loadClass(DriverConnections.class.getName())
              .getDeclaredMethod("open", String.class, Properties.class);
      open.setAccessible(true);

      try (Connection connection =
          (Connection) open.invoke(null, "jdbc:h2:mem:", new Properties())) {
        assertThat(connection.getClass().getClassLoader()).isSameAs(server);
      }
    }
  }

  private static URL locationOf(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }
}
