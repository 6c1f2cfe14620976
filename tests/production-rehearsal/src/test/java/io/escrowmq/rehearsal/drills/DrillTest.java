package io.escrowmq.rehearsal.drills;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DrillTest {
  @Test
  void theHelpAndTheManualListEveryDrill() {
    List<String> names = Drill.all(Path.of("../..")).stream().map(Drill::name).toList();
    assertThat(names).doesNotHaveDuplicates();
    assertThat(Path.of("../../tools/packaging/src/main/dist/lib/help.txt"))
        .content()
        .contains(names);
    assertThat(Path.of("../../docs/internals/testing.md")).content().contains(names);
  }
}
