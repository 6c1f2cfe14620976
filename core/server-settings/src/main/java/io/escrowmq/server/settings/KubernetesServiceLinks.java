package io.escrowmq.server.settings;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Recognizes the environment variables through which Kubernetes publishes service addresses to each
 * pod. For a service whose name begins with {@code escrowmq}, these variables look like settings;
 * {@code escrowmq-remoting} even produces {@code ESCROWMQ_REMOTING_PORT}. The patterns follow the
 * kubelet's function {@code FromServices}.
 */
final class KubernetesServiceLinks {

  private static final String VARIABLE_PREFIX =
      EscrowSettings.PREFIX.toUpperCase(Locale.ROOT) + "_";

  private static final Pattern NAME =
      Pattern.compile(
          ".*_SERVICE_HOST"
              + "|.*_SERVICE_PORT(_[A-Z0-9_]+)?"
              + "|.*_PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?");

  /**
   * Matches a name that may be a service variable or a port setting. A service variable has a value
   * such as {@code tcp://HOST:PORT}.
   */
  private static final Pattern PORT = Pattern.compile(".*_PORT");

  private static final Pattern ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

  private KubernetesServiceLinks() {}

  static boolean isLink(String variable, String value) {
    String name = variable.toUpperCase(Locale.ROOT);
    return name.startsWith(VARIABLE_PREFIX)
        && (NAME.matcher(name).matches()
            || (PORT.matcher(name).matches() && ADDRESS.matcher(value).matches()));
  }

  /** Removes from the environment the service variables that have the name of a setting. */
  static void hide(ConfigurableEnvironment environment, SettingsCatalog catalog) {
    String source = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    @Nullable PropertySource<?> variables = environment.getPropertySources().get(source);
    if (variables == null || !(variables.getSource() instanceof Map<?, ?> all)) {
      return;
    }
    Map<String, Object> others = new HashMap<>();
    all.forEach((name, value) -> {
      String variable = String.valueOf(name);
      if (!isLink(variable, String.valueOf(value)) || !catalog.knowsVariable(variable)) {
        others.put(variable, value);
      }
    });
    if (others.size() < all.size()) {
      environment
          .getPropertySources()
          .replace(source, new SystemEnvironmentPropertySource(source, others));
    }
  }
}
