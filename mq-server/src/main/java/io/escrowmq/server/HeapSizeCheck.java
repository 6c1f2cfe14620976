package io.escrowmq.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.escrowmq.node.NodeStartException;
import java.lang.management.ManagementFactory;

/**
 * Fails the start with a clear error if the maximum heap is too small. Spring Boot would otherwise
 * fail later with an OutOfMemoryError.
 */
final class HeapSizeCheck {
  private static final long MIN_HEAP_MB = 64;

  private HeapSizeCheck() {}

  static void require() {
    long heapMb = Runtime.getRuntime().maxMemory() >> 20;
    if (heapMb < MIN_HEAP_MB) {
      // Read the configured size, because maxMemory() returns less with some garbage collectors.
      heapMb =
          Long.parseLong(
                  ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                      .getVMOption("MaxHeapSize")
                      .getValue())
              >> 20;
    }
    if (heapMb < MIN_HEAP_MB) {
      throw new NodeStartException(
          "The heap is too small",
          "MQ_HEAP, or Java's option -Xmx",
          "the heap has %s MB, and a server needs at least %s MB".formatted(heapMb, MIN_HEAP_MB),
          "Set MQ_HEAP=%sm or more. The option --small also reduces the memory outside the heap."
              .formatted(MIN_HEAP_MB),
          null);
    }
  }
}
