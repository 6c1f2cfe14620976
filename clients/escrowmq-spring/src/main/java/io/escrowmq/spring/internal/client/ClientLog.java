package io.escrowmq.spring.internal.client;

import java.util.List;
import java.util.Properties;

/**
 * Redirects the log of the official client, if the application uses that client. By default the
 * client writes files under the user's home directory, with its own logging library, which reads
 * its configuration only once.
 */
public final class ClientLog {

  private static final String CONFIGURATION = "rmq.logback.configurationFile";
  private static final String DIRECTORY = "rocketmq.log.root";
  private static final List<String> FILES = List.of("rmq.logback-test.xml", "rmq.logback.xml");

  private ClientLog() {}

  /**
   * Redirects the log to SLF4J, under {@code org.apache.rocketmq}, unless the application has
   * configured the client's logging itself. Call before the first class of the client is loaded.
   *
   * @return false if the application has its own configuration
   */
  public static boolean useSlf4j() {
    return useSlf4j(System.getProperties(), ClientLog.class.getClassLoader());
  }

  /**
   * Redirects the log, using the given system properties and the class loader for the application's
   * files.
   */
  static boolean useSlf4j(Properties system, ClassLoader files) {
    String ours = ClientLog.class.getPackageName().replace('.', '/') + "/client-log.xml";
    if (ours.equals(system.getProperty(CONFIGURATION))) {
      return true;
    }
    if (system.containsKey(CONFIGURATION)
        || system.containsKey(DIRECTORY)
        || FILES.stream().anyMatch(file -> files.getResource(file) != null)) {
      return false;
    }
    system.setProperty(CONFIGURATION, ours);
    return true;
  }
}
