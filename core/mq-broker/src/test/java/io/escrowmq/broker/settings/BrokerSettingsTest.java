package io.escrowmq.broker.settings;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BrokerSettingsTest {

  @ParameterizedTest
  @ValueSource(strings = {"Topics", "Limits", "Timings"})
  void theWholeHasEachPartAlthoughThatIsUsedFirst(String part) throws Exception {
    String whole = BrokerSettings.class.getName();
    ClassLoader fresh =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.equals(whole) && !name.startsWith(whole + "$")) {
              return super.loadClass(name, resolve);
            }
            Class<?> known = findLoadedClass(name);
            try (InputStream in =
                requireNonNull(getResourceAsStream(name.replace('.', '/') + ".class"))) {
              byte[] bytes = in.readAllBytes();
              return known != null ? known : defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
              throw new ClassNotFoundException(name, e);
            }
          }
        };
    Object first = fresh.loadClass(whole + "$" + part).getField("DEFAULT").get(null);
    Object all = fresh.loadClass(whole).getField("DEFAULT").get(null);
    assertThat(all).extracting(part.toLowerCase(Locale.ROOT)).isSameAs(first);
  }
}
