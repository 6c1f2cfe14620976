package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class StartupHeapShrinkerTest {

  private final HotSpotDiagnosticMXBean vm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);

  @Test
  void theOperatorsHeapRatiosApplyAgainAfterwards() {
    List<String> before = ratios();

    StartupHeapShrinker.shrink(vm);

    assertThat(ratios()).isEqualTo(before);
  }

  private List<String> ratios() {
    return Stream.of("MinHeapFreeRatio", "MaxHeapFreeRatio")
        .map(option -> vm.getVMOption(option).getValue())
        .toList();
  }
}
