package io.escrowmq.spring;

import java.util.List;
import java.util.Properties;

/**
 * Where the official client writes its log, if the application has one. Left alone it takes files
 * under the user's home: it brings a logging library of its own, which reads its configuration
 * once.
 */
public final class ClientLog {

  private static final String CONFIGURATION = "rmq.logback.configurationFile";
  private static final String DIRECTORY = "rocketmq.log.root";
  private static final List<String> FILES = List.of("rmq.logback-test.xml", "rmq.logback.xml");

  private ClientLog() {}

  /**
   * Has it write to SLF4J, under {@code org.apache.rocketmq}, unless the application has told it
   * something else. To be called before the first class of the client is loaded.
   *
   * @return false if the application has
   */
  public static boolean useSlf4j() {
    return useSlf4j(System.getProperties(), ClientLog.class.getClassLoader());
  }

  /** The same with the system's properties, and with where files of an application are found. */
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
