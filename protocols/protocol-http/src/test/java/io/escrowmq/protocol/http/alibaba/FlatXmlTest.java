package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the bytes of a document become text. */
@Isolated("replaces System.err")
final class FlatXmlTest {

  private static FlatXml read(String xml, Charset encoding) {
    return FlatXml.read("a", ByteBuffer.wrap(xml.getBytes(encoding)));
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "UTF-8, ``",
        "UTF-8, \uFEFF",
        "UTF-8, <?xml version='1.0' encoding='utf-8'?>",
        "UTF-8, \uFEFF<?xml version='1.0' encoding='UTF-8'?>",
        "ISO-8859-1, <?xml version='1.0' encoding='ISO-8859-1'?>",
        "GBK, <?xml version=\"1.0\" encoding = \"GBK\"?>",
        "UTF-16BE, \uFEFF<?xml version='1.0' encoding='UTF-16'?>",
        "UTF-16LE, \uFEFF",
      })
  void theStartNamesTheEncoding(Charset encoding, String start) {
    assertThat(read(start + "<a><b>café</b></a>", encoding).one("b")).contains("café");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\200",
        "<a><b>café</b></a>",
        "<a/>\303",
        "<?xml version='1.0' encoding='US-ASCII'?><a><b>café</b></a>",
        "<?xml version='1.0' encoding='none'?><a/>",
        "<?xml version='1.0' encoding=''?><a/>",
        "\376\377\0",
      })
  void wrongBytesAreRefusedAndNothingIsPrinted(String bytes) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream before = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      assertThatThrownBy(() -> read(bytes, ISO_8859_1)).isInstanceOf(BrokerException.class);
    } finally {
      System.setErr(before);
    }
    assertThat(printed.toString(UTF_8)).isEmpty();
  }
}
