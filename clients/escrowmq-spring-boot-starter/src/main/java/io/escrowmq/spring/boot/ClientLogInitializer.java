package io.escrowmq.spring.boot;

import io.escrowmq.spring.internal.client.ClientLog;
import java.util.Arrays;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggerConfiguration.ConfigurationScope;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Redirects the official client's log, if that client is present, to the application's logging
 * system. Runs before any bean, because a bean could load the client.
 */
final class ClientLogInitializer
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  private static final String CLIENT = "org.apache.rocketmq.client.ClientConfig";
  private static final String LOGGER = "org.apache.rocketmq";

  /** The client's own property for its log level. */
  private static final String LEVEL = "rocketmq.log.level";

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    if (ClassUtils.isPresent(CLIENT, getClass().getClassLoader()) && ClientLog.useSlf4j()) {
      LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());
      LoggerConfiguration wanted = logging.getLoggerConfiguration(LOGGER);
      if (wanted == null || wanted.getLevelConfiguration(ConfigurationScope.DIRECT) == null) {
        logging.setLogLevel(LOGGER, level(System.getProperty(LEVEL, "")));
      }
    }
  }

  /**
   * Parses a log level. The default is ERROR, because the official client logs warnings for normal
   * events, such as its own shutdown or a topic without messages.
   */
  private static LogLevel level(String name) {
    return Arrays.stream(LogLevel.values())
        .filter(level -> level.name().equalsIgnoreCase(name))
        .findFirst()
        .orElse(LogLevel.ERROR);
  }
}
