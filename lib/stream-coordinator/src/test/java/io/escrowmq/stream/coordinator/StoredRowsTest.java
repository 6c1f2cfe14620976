package io.escrowmq.stream.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Rows as they are stored. These bytes must stay readable. */
final class StoredRowsTest {
  @Test
  void aTask() {
    TaskRow row =
        new TaskRow(
            new TaskName("in", 3),
            2,
            300,
            new TaskRow.Progress(Map.of("", 7L), Map.of("w", -1L), 64),
            new TaskRow.Counts(5, 1, 2),
            new StateSize(3, 40),
            Optional.of(new TaskRow.Stop("s", "o", "c", 9)),
            "x");
    String stored =
        "02"
            + "04696e06"
            + "04d804"
            + "02000e"
            + "02027701"
            + "8001"
            + "0a0204"
            + "0650"
            + "020273026f026312"
            + "0278";
    assertThat(HexFormat.of().formatHex(row.bytes())).isEqualTo(stored);
    assertThat(TaskRow.of(HexFormat.of().parseHex(stored))).isEqualTo(row);
  }

  @Test
  void anApplication() {
    Plan plan =
        new Plan(List.of("i"), List.of("o"), List.of(new Plan.Step("s", "k", true)), "t", "d");
    ApplicationRow row =
        new ApplicationRow(
            "a",
            new Layout("1", List.of("b"), 32, true),
            plan,
            List.of(new Plan.Step("r", "c", false)),
            List.of("f"),
            false);
    String stored =
        "02"
            + "0261"
            + "02310202624002"
            + "020269"
            + "02026f"
            + "020273026b02"
            + "02740264"
            + "020272026300"
            + "020266"
            + "00";
    assertThat(HexFormat.of().formatHex(row.bytes())).isEqualTo(stored);
    assertThat(ApplicationRow.of(HexFormat.of().parseHex(stored))).isEqualTo(row);
    assertThat(row.handOverTopic("s")).isEqualTo("a:s:1");
  }

  @Test
  void aRowOfALaterReleaseIsRefused() {
    assertThatThrownBy(() -> TaskRow.of(new byte[] {4}))
        .hasMessageContaining("the format version is 2, but this release supports 1");
  }

  @Test
  void anApplicationWithAStoreThatIsBeingDeleted() {
    String mark = "1e" + "286265696e672064656c6574656429";
    String stored =
        "02"
            + "0261"
            + "02310202624002"
            + "020269"
            + "0000"
            + "02740264"
            + "020272"
            + mark
            + "00"
            + "0000";
    ApplicationRow row = ApplicationRow.of(HexFormat.of().parseHex(stored));
    assertThat(row.retired()).containsExactly(StoreDeletion.marked(new Plan.Step("r", "c", false)));
    assertThat(StoreDeletion.prefixes(row, 3))
        .map(HexFormat.of()::formatHex)
        .containsExactly("03723d", "03723a", "037240", "037223");
    assertThat(HexFormat.of().formatHex(row.bytes())).isEqualTo(stored);
  }
}
