package io.escrowmq.benchmarks.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The JVM flags of the servers under test, which are the same as those of {@code ./mq server}. */
public final class ServerFlags {

  private static final String HEAP_SIZE = "1g";

  /** The flags that are tuned for EscrowMQ's code, and could slow down another product. */
  private static final Pattern ESCROWMQ_ONLY =
      Pattern.compile("-XX:(G1HeapRegionSize|InlineSmallCode|FreqInlineSize)=.*");

  private ServerFlags() {}

  /** Returns the flags without those that only suit EscrowMQ's server. */
  public static List<String> forPeer(List<String> flags) {
    return flags.stream().filter(ESCROWMQ_ONLY.asMatchPredicate().negate()).toList();
  }

  /** Returns the flags that {@link #forPeer} removes. */
  public static List<String> escrowMqOnly() {
    return broker().stream().filter(ESCROWMQ_ONLY.asMatchPredicate()).toList();
  }

  /** Returns the flags of EscrowMQ's server. Other products get them through {@link #forPeer}. */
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
