package io.escrowmq.storage.ignite;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * One Ignite node for all tests of a JVM, on which each test directory has its own store. The
 * system properties {@code ignite.addresses} and {@code ignite.management-urls} name a running node
 * to use instead.
 */
final class SharedNode implements EngineUnderTest {

  private static final Map<String, String> CONNECTION =
      System.getProperty("ignite.addresses") == null
          ? DevIgnite.start(1).engineOptions("default")
          : Map.of(
              "addresses",
              System.getProperty("ignite.addresses"),
              "management-urls",
              System.getProperty("ignite.management-urls"),
              "replicas",
              "1");

  @Override
  public StorageProvider provider() {
    return new IgniteStorageProvider();
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public Map<String, String> options(Path directory) {
    Map<String, String> options = new HashMap<>(CONNECTION);
    options.put(
        "store",
        "t" + UUID.nameUUIDFromBytes(directory.toString().getBytes(StandardCharsets.UTF_8)));
    options.put("partitions", "2");
    // With a small cache, reads come from memory, from Ignite, and from both in turn.
    options.put("tail-cache-bytes", "4096");
    options.put("own-timeout-ms", "500");
    options.put("write-deadline-ms", "60000");
    options.put("retention-interval-ms", "0");
    return options;
  }
}
