package io.escrowmq.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class SortedExportMergeTest {
  private static final String FIRST = "2026-01-01T00:00:00Z";
  private static final String SECOND = "2026-01-01T00:00:00.500Z";

  @Test
  void aQuotedLineBreakEndsNoRecord() throws IOException {
    assertThat(merge("at,why\r\n" + SECOND + ",\"x\r\n\"\"y\"\r\n", "at,why\r\n" + FIRST + ",\r\n"))
        .isEqualTo("at,why,broker\r\n" + FIRST + ",,b\r\n" + SECOND + ",\"x\r\n\"\"y\",a\r\n");
  }

  @Test
  void theTrailIsCompleteOnlyIfItIsOnAllBrokers() throws IOException {
    assertThat(merge(json(false, SECOND), json(true, FIRST)))
        .containsSubsequence("\"trailComplete\":false", FIRST, "\"b\"},", SECOND, "\"count\":2");
  }

  @Test
  void aTruncatedExportFailsTheMerge() {
    assertThatThrownBy(() -> merge("at,why\r\n", "at,why\r\n" + FIRST + ",x"))
        .hasMessageContaining("cut off");
    assertThatThrownBy(() -> merge(json(true, FIRST), json(true, FIRST).replaceFirst("].*\n", "")))
        .hasMessageContaining("cut off");
  }

  private static String json(boolean complete, String at) {
    return "{\"trailComplete\":"
        + complete
        + ",\"decisions\":[\n{\"decidedAt\":\""
        + at
        + "\"}\n],\"count\":1}\n";
  }

  private static String merge(String a, String b) throws IOException {
    StringWriter out = new StringWriter();
    new SortedExportMerge.OldestFirst()
        .write(
            new TreeMap<>(
                Map.of(
                    "a",
                    new BufferedReader(new StringReader(a)),
                    "b",
                    new BufferedReader(new StringReader(b)))),
            out);
    return out.toString();
  }
}
