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
    assertThat(TransactionExportController.quoted(text).replace("\"", "")).isEqualTo("'" + text);
  }

  @Test
  void othersStayAsTheyAre() {
    assertThat(TransactionExportController.quoted("order-1=2")).isEqualTo("order-1=2");
    assertThat(TransactionExportController.quoted("a,\"b\"")).isEqualTo("\"a,\"\"b\"\"\"");
    assertThat(TransactionExportController.quoted(-1)).isEqualTo("-1");
    assertThat(TransactionExportController.quoted(null)).isEmpty();
  }
}
