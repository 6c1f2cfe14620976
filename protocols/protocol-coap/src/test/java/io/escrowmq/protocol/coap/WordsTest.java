package io.escrowmq.protocol.coap;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The parsers of receipts and queries, the only input that Californium does not parse. */
final class WordsTest {

  /** Checks that the text is either parsed or rejected with a reason. */
  static void check(String text) {
    List<String> parts = List.of(text.split("/", -1));
    List<Runnable> readers =
        List.of(
            () -> {
              CoapReceipt receipt = CoapReceipt.of(parts);
              assertThat(CoapReceipt.of(receipt.levels())).isEqualTo(receipt);
            },
            () ->
                assertThat(
                        CoapQuery.of(parts, List.of("wait", CoapQuery.PROPERTY))
                            .milliseconds("wait", 0, 0, 60))
                    .isBetween(0L, 60_000L),
            () -> assertThat(CoapPathHandler.of(parts)).isEqualTo(text));
    for (Runnable reader : readers) {
      try {
        reader.run();
      } catch (BrokerException e) {
        assertThat(e.code()).isEqualTo(ErrorCode.INVALID_PARAMETER);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "g/t/1.2.3.4",
        "g//1.2.3.4",
        "g/t/-1.2.3.4",
        "g/t/zzzzzzzzzz.2.3.4",
        "wait=5/p.a=b",
        "wait=99999999999",
        "=",
        "\0"
      })
  void nothingElseIsThrown(String text) {
    check(text);
  }
}
