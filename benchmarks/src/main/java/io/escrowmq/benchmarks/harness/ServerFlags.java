package io.escrowmq.benchmarks.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The JVM flags of the servers under test, which are the same as those of {@code ./mq server}. */
public final class ServerFlags {

  private static final String HEAP_SIZE = "1g";

  private ServerFlags() {}

  /**
   * Returns the flags for any broker, EscrowMQ or another, so that all brokers get the same JVM
   * tuning.
   */
  public static List<String> broker() {
    List<String> flags = new ArrayList<>(List.of("-Xmx" + HEAP_SIZE));
    String launcher = System.getProperty("escrowmq.server.flags", "");
    flags.addAll(List.of(launcher.split(" ")));
    flags.removeIf(String::isEmpty);
    return flags;
  }

  /**
   * Returns the broker flags plus the class cache next to the server's jar, if present, which
   * {@code ./mq server} also uses.
   */
  public static List<String> withClassCache(Path jar) {
    List<String> flags = broker();
    Path cache = Path.of(jar.toString().replaceFirst("[.]jar$", ".aot"));
    if (cache.toFile().length() > 0) {
      flags.add("-XX:AOTCache=" + cache);
    }
    return flags;
  }

  /**
   * Like {@link #broker}, but the whole heap is allocated and touched at startup, as in RocketMQ's
   * start script. Any process growth is then off-heap, and no message waits for a page fault on the
   * heap.
   */
  public static List<String> brokerWithWholeHeap() {
    List<String> flags = broker();
    flags.addAll(List.of("-Xms" + HEAP_SIZE, "-XX:+AlwaysPreTouch"));
    return flags;
  }
}
