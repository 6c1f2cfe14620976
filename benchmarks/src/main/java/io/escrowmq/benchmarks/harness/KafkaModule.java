package io.escrowmq.benchmarks.harness;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/**
 * Loads the module in {@code benchmarks/kafka}. Only the commands that compare with Kafka build
 * that module, so it is not on the class path.
 */
public final class KafkaModule {
  private static final String LOGGING_PROPERTY = "logback.configurationFile";
  private static final String LOGGING =
      """
      <configuration>
        <appender name="errors" class="ch.qos.logback.core.ConsoleAppender">
          <target>System.err</target>
          <encoder><pattern>%d %level [%thread] %logger{0}: %msg%n</pattern></encoder>
        </appender>
        <root level="${escrowmq.bench.log:-WARN}"><appender-ref ref="errors"/></root>
      </configuration>
      """;

  private KafkaModule() {}

  /** Limits the logging of this JVM to warnings. Must be called before any client starts. */
  public static void configureLogging(Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("bench-logback.xml"), LOGGING);
    System.setProperty(LOGGING_PROPERTY, file.toString());
  }

  /** Returns the JVM flag that gives a child process the logging of {@link #configureLogging}. */
  public static String loggingFlag() {
    return "-D" + LOGGING_PROPERTY + "=" + System.getProperty(LOGGING_PROPERTY);
  }

  /** Returns the JVM flag with which a child process finds the module. */
  public static String locationFlag() {
    return "-Descrowmq.kafka=" + location();
  }

  private static String location() {
    return System.getProperty("escrowmq.kafka", "benchmarks/kafka");
  }

  /**
   * Returns the directory {@code target} of a module that has been built.
   *
   * @param product the name of the product that the module runs, for the error message
   * @param module the module's path, relative to {@code benchmarks/kafka}
   */
  public static Path buildDirectory(String product, String module) throws IOException {
    Path built = Path.of(location(), module, "target").normalize();
    if (!Files.isDirectory(built.resolve("lib"))) {
      throw new IOException(
          product
              + " was not found in "
              + built
              + "; start the benchmark with ./mq bench to fetch it, or pass --side escrowmq");
    }
    return built;
  }

  /** Returns the module's implementation of a service. */
  public static <T> T load(Class<T> service) throws IOException {
    Path built = buildDirectory("Kafka", ".");
    List<URL> path = new ArrayList<>(List.of(built.resolve("classes").toUri().toURL()));
    try (Stream<Path> jars = Files.list(built.resolve("lib"))) {
      for (Path jar : jars.toList()) {
        path.add(jar.toUri().toURL());
      }
    }
    ClassLoader loader =
        new URLClassLoader(path.toArray(URL[]::new), KafkaModule.class.getClassLoader());
    // Kafka clients load their classes through the context class loader.
    Thread.currentThread().setContextClassLoader(loader);
    return ServiceLoader.load(service, loader).findFirst().orElseThrow();
  }
}
