package io.escrowmq.server.rest.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.bodies.BodyPreview;
import io.escrowmq.server.rest.messages.MessageController.Messages;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MessageSearchTest {
  private static Message message(String body) {
    return new MessageBuilder().queue(new QueueId("t", 0)).body(body.getBytes(UTF_8)).build();
  }

  private static String shown(String body) {
    return BodyPreview.of(message(body), 1000).text();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"status\":\"REJECTED\",\"to\":[\"M\\u00fcller \\u5f20\\u4f1f\",{}],\"url\":\"a\\/b\"}",
        "{ \"a\" :\r\n\t1 , \"b\":\"x, y\" }",
        "<a x='>'><b>1 2</b><c/></a>"
      })
  void everyPartOfTheDisplayedBodyIsFound(String body) {
    String shown = shown(body);
    for (int from = 0; from < shown.length(); from++) {
      for (int to = from + 1; to <= shown.length(); to++) {
        assertThat(new MessageSelector(shown.substring(from, to), null).test(message(body)))
            .as(shown.substring(from, to))
            .isTrue();
      }
    }
    assertThat(new MessageSelector("12", null).test(message(body))).isFalse();
  }

  @Test
  void aSearchReportsBodiesThatItReadOnlyInPart() {
    MessageSelector selector = new MessageSelector("DE89", null);
    String padding = "x".repeat(SearchText.MAX_BODY_BYTES);
    assertThat(selector.test(message(padding))).isFalse();
    assertThat(selector.notes()).isEmpty();
    assertThat(selector.test(message(padding + "DE89"))).isFalse();
    assertThat(selector.notes()).singleElement().asString().contains("64 KiB");
  }

  @ParameterizedTest
  @ValueSource(strings = {".5", "5.", "+05.00", "<![CDATA[5]]>"})
  void everyFormOfAnXmlDecimalIsANumber(String amount) {
    assertThat(new MessageSelector(null, "Amt > 0.49").test(message("<Amt>" + amount + "</Amt>")))
        .isTrue();
  }

  @Test
  void onlyVisibleCharactersAreUnescaped() {
    assertThat(shown("[\"\\u00fc\\ud83d\\ude00 \\\\u00fc \\u0022\\u202e\\u001b\\ud83d\"]"))
        .contains("ü😀 \\\\u00fc \\u0022\\u202e\\u001b\\ud83d");
  }

  @Test
  void xmlIsIndentedWithoutChangingItsValues() {
    assertThat(
            shown(
                    "<?xml version='1.0'?><a><b> 1 </b> <c> </c><!-- <x> --><d><![CDATA[<e><f>]]></d></a>")
                .lines())
        .containsExactly(
            "<?xml version='1.0'?>",
            "<a>",
            "  <b> 1 </b>",
            "  <c> </c>",
            "  <!-- <x> -->",
            "  <d><![CDATA[<e><f>]]></d>",
            "</a>");
  }

  @Test
  void formattingAnyMarkupChangesOnlyWhitespace() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    List<String> parts =
        List.of("<a>", "</a>", "<b/>", "<", ">", "'", " ", "x", "<!--", "-->", "<![CDATA[", "]]>");
    for (int i = 0; i < 500; i++) {
      String body =
          "<a>"
              + random.ints(8, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining())
              + "</a>";
      assertThat(shown(body)).as("seed %s", seed).isEqualToIgnoringWhitespace(body);
    }
  }

  @Test
  void aMergedPageEndsWhereTheSlowestBrokerHasScanned() {
    List<MessageView> ofA =
        LongStream.of(9, 3)
            .mapToObj(it -> MessageView.inList(message("").stamped(it, 0, it)))
            .toList();
    Messages merged =
        MessagePageMerge.newest(
            Map.of(
                "a",
                new Messages(ofA, null),
                "b",
                new Messages(List.of(), "5-1-7"),
                "c",
                new Messages(List.of(), null)),
            10,
            List.of());
    assertThat(merged.messages()).containsExactly(ofA.getFirst().on("a"));
    assertThat(merged.nextCursor()).isEqualTo("0:a~3-0-4,b~5-1-7");
  }
}
