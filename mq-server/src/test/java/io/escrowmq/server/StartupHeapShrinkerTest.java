package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StartupHeapShrinkerTest {

  private final HotSpotDiagnosticMXBean vm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);

  @Test
  void theOperatorsHeapRatiosApplyAgainAfterwards() {
    List<String> before = ratios();

    StartupHeapShrinker.shrink(vm);

    assertThat(ratios()).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({"DEFAULT, 70, 60", "DEFAULT, 50, 40", "ENVIRON_VAR, 70, 40"})
  void theDefaultMinimumYieldsToTheOperator(VMOption.Origin origin, String max, String expected) {
    assertThat(
            StartupHeapShrinker.minFreePercent(
                new VMOption("MinHeapFreeRatio", "40", true, origin),
                new VMOption("MaxHeapFreeRatio", max, true, VMOption.Origin.VM_CREATION)))
        .isEqualTo(expected);
  }

  @Test
  void survivedBytesOmitEdenAndMemoryOutsideTheHeap() {
    List<MemoryPoolMXBean> pools =
        List.of(
            pool("G1 Eden Space", MemoryType.HEAP, 1_000),
            pool("G1 Survivor Space", MemoryType.HEAP, 1),
            pool("G1 Old Gen", MemoryType.HEAP, 20),
            pool("Metaspace", MemoryType.NON_HEAP, 300));

    assertThat(StartupHeapShrinker.survivedBytes(pools)).isEqualTo(21);
  }

  private static MemoryPoolMXBean pool(String name, MemoryType type, long usedBytes) {
    return (MemoryPoolMXBean)
        Proxy.newProxyInstance(
            StartupHeapShrinkerTest.class.getClassLoader(),
            new Class<?>[] {MemoryPoolMXBean.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "getName" -> name;
                  case "getType" -> type;
                  case "getUsage" -> new MemoryUsage(0, usedBytes, 2 * usedBytes, -1);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private List<String> ratios() {
    return Stream.of("MinHeapFreeRatio", "MaxHeapFreeRatio")
        .map(option -> vm.getVMOption(option).getValue())
        .toList();
  }
}
