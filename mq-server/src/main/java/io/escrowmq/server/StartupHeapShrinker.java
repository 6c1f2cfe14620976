package io.escrowmq.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;

/**
 * Shrinks the heap after startup, so that the memory used by startup garbage returns to the
 * operating system. An idle server would otherwise keep that memory, about 80 MB. The heap grows
 * again under load.
 */
final class StartupHeapShrinker {

  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /**
   * The heap is not shrunk if more than this many bytes have survived a collection. Such a heap
   * holds recovered state, and a full collection would take too long.
   */
  private static final long MAX_USED_BYTES = 128L << 20;

  /** With less free heap after a marking, G1 soon marks again, and each marking has a pause. */
  private static final int DEFAULT_MIN_FREE_PERCENT = 60;

  private StartupHeapShrinker() {}

  /**
   * With G1, sets the minimum of free heap, and runs one full collection unless the heap's size is
   * fixed.
   */
  static void shrink() {
    HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    Runtime runtime = Runtime.getRuntime();
    if (!Boolean.parseBoolean(value(vm, "UseG1GC"))) {
      return;
    }
    vm.setVMOption(MIN_FREE, minFreePercent(vm.getVMOption(MIN_FREE), vm.getVMOption(MAX_FREE)));
    if (Long.parseLong(value(vm, "MinHeapSize")) >= runtime.totalMemory()
        || survivedBytes(ManagementFactory.getMemoryPoolMXBeans()) > MAX_USED_BYTES) {
      return;
    }
    shrink(vm);
  }

  /**
   * Runs a full collection with low free-heap ratios, so that the JVM shrinks the heap. The ratios
   * are then restored, because a small heap causes more pauses under load.
   */
  static synchronized void shrink(HotSpotDiagnosticMXBean vm) {
    String minFree = value(vm, MIN_FREE);
    String maxFree = value(vm, MAX_FREE);
    vm.setVMOption(MIN_FREE, "0");
    vm.setVMOption(MAX_FREE, "20");
    try {
      System.gc();
    } finally {
      vm.setVMOption(MAX_FREE, maxFree);
      vm.setVMOption(MIN_FREE, minFree);
    }
  }

  /**
   * Returns the default minimum, unless the operator has set another one or a lower maximum. As an
   * option of the launcher, the default would prevent a start with such a maximum.
   */
  static String minFreePercent(VMOption min, VMOption max) {
    return min.getOrigin() == VMOption.Origin.DEFAULT
            && Integer.parseInt(max.getValue()) >= DEFAULT_MIN_FREE_PERCENT
        ? Integer.toString(DEFAULT_MIN_FREE_PERCENT)
        : min.getValue();
  }

  /** Omits eden, whose garbage depends on the time since the last collection. */
  static long survivedBytes(List<MemoryPoolMXBean> pools) {
    return pools.stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP && !pool.getName().contains("Eden"))
        .mapToLong(pool -> pool.getUsage().getUsed())
        .sum();
  }

  private static String value(HotSpotDiagnosticMXBean vm, String option) {
    return vm.getVMOption(option).getValue();
  }
}
