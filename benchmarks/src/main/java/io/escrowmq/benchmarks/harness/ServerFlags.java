package io.escrowmq.benchmarks.harness;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** JVM flags of the servers that are measured: those of {@code ./mq server}. */
public final class ServerFlags {

  private static final String HEAP_SIZE = "1g";

  private ServerFlags() {}

  /** Flags of a broker, ours or another: what makes one JVM faster must not be missing in one. */
  public static List<String> broker() {
    List<String> flags = new ArrayList<>(List.of("-Xmx" + HEAP_SIZE));
    String launcher = System.getProperty("escrowmq.server.flags", "");
    flags.addAll(List.of(launcher.split(" ")));
    flags.removeIf(String::isEmpty);
    return flags;
  }

  /**
   * The same with the class cache beside the server's jar, which {@code ./mq server} uses too; for
   * what a server does right after its start.
   */
  public static List<String> started(Path jar) {
    List<String> flags = broker();
    Path cache = Path.of(jar.toString().replaceFirst("[.]jar$", ".aot"));
    if (Files.exists(cache)) {
      flags.add("-XX:AOTCache=" + cache);
    }
    return flags;
  }

  /**
   * As {@link #broker} with a heap that is the process's from the start, as RocketMQ's start script
   * has it: what the process grows by is then not heap, and no message waits for a new page.
   */
  public static List<String> brokerWithWholeHeap() {
    List<String> flags = broker();
    flags.addAll(List.of("-Xms" + HEAP_SIZE, "-XX:+AlwaysPreTouch"));
    return flags;
  }
}
