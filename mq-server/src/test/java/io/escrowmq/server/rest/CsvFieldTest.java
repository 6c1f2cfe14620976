package io.escrowmq.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users' text in an export stays text in a spreadsheet. */
final class CsvFieldTest {

  @ParameterizedTest
  @ValueSource(strings = {"=1+1", "+1", "-1", "@SUM(A1)", " =1", "\t=1", "＝1"})
  void whatWouldBeAFormulaIsMarkedAsText(String text) {
    assertThat(CsvFormat.quoted(text).replace("\"", "")).isEqualTo("'" + text);
  }

  @Test
  void othersStayAsTheyAre() {
    assertThat(CsvFormat.quoted("order-1=2")).isEqualTo("order-1=2");
    assertThat(CsvFormat.quoted("a,\"b\"")).isEqualTo("\"a,\"\"b\"\"\"");
    assertThat(CsvFormat.quoted(-1)).isEqualTo("-1");
    assertThat(CsvFormat.quoted(null)).isEmpty();
  }
}
