package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.MessageFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SagaMessageParserTest {
  private static final String TOKEN = "0".repeat(32) + "-1-do-" + "f".repeat(32);
  private static final String START =
      "{\"saga\":\"travel\",\"key\":\"größe 1\",\"steps\":[{\"name\":\"a\",\"command\":{\"cents\":1.10}}]}";

  static SagaInputMessage read(String json) {
    return SagaMessageParser.read(ByteBuffer.wrap(json.getBytes(UTF_8)), 0);
  }

  @Test
  void aStartHasStagesAndPlaces() {
    SagaInputMessage.Start start =
        (SagaInputMessage.Start)
            read(
                """
                {"saga":"s","key":"k","input":7,"steps":[
                  {"name":"a","command":1,"withinMs":5000}, {"name":"b","command":null,"together":true},
                  {"name":"c","compose":true,"pivot":true}, {"name":"d","command":"x"}]}\
                """);

    assertThat(start.steps())
        .containsExactly(
            new StepPlan("a", 0, StepPlan.Place.BEFORE_PIVOT, false, 5_000),
            new StepPlan("b", 0, StepPlan.Place.BEFORE_PIVOT, false, 3_600_000),
            new StepPlan("c", 1, StepPlan.Place.PIVOT, true, 3_600_000),
            new StepPlan("d", 2, StepPlan.Place.AFTER_PIVOT, false, 3_600_000));
    assertThat(start.commands()).isEqualTo(Map.of("a", "1", "d", "\"x\""));
    assertThat(start.topics()).containsExactly("a", "c", "d", "s-compose", "s-ended");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          {"name":"a","command":1,"pivto":true}; unknown member 'pivto'
          {"name":"a","command":1,"pivot":"true"}; must be true or false
          {"name":"a","command":1,"pivot":null}; must be true or false
          {"name":"a","command":1,"command":2}; "command" twice
          {"name":"a"}; either a "command" or
          {"name":"a","command":1,"compose":true}; either a "command" or
          {"name":"%DLQ%a","command":1}; 1 to 100 characters
          {"name":"EMQ_SAGA","command":1}; reserved name EMQ_SAGA
          {"name":"s-ended","command":1}; reserved name s-ended
          {"name":"a","command":1,"together":true}; cannot run together
          {"name":"a","command":1,"withinMs":99999999999999999999}; 1000 to 2592000000
          {"name":"a","command":1},{"name":"a","command":1}; two steps are called a
          {"name":"a","command":1,"pivot":true},{"name":"b","command":1,"pivot":true}; second pivot
          {"name":"a","command":1,"pivot":true},{"name":"b","command":1,"together":true}; cannot run together
          {"name":"a","command":{1}}; is not valid JSON
          7; step 1 is not a JSON object
          ``; at least one step
          """)
  void whatNoSagaCanBeIsNamed(String steps, String cause) {
    assertThatThrownBy(() -> read("{\"saga\":\"s\",\"key\":\"k\",\"steps\":[" + steps + "]}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(cause);
  }

  @Test
  void anAnswerSaysOneThing() {
    assertThatThrownBy(() -> read("{\"token\":\"" + TOKEN + "\",\"done\":1,\"refused\":\"no\"}"))
        .hasMessageContaining("one of");
    assertThatThrownBy(() -> read("{\"token\":\"" + TOKEN + "\",\"failed\":\"no\",\"undo\":true}"))
        .hasMessageContaining("unknown member");
    assertThatThrownBy(() -> read("{\"token\":\"guess\",\"done\":1}"))
        .hasMessageContaining("not a valid command token");
    assertThatThrownBy(
            () -> read("{\"token\":\"" + TOKEN.replace("do", "compose") + "\",\"done\":1}"))
        .hasMessageContaining("no 'step'");
  }

  @Test
  void otherSpellingsOfAFileAreTheSameOrNamed() throws IOException {
    assertThat(read("\uFEFF" + START + "\r\n")).isEqualTo(read(START));
    assertThat(SagaMessageParser.read(packed(START), MessageFormat.FLAG_COMPRESSED))
        .isEqualTo(read(START));
    assertThatThrownBy(() ->
            SagaMessageParser.read(ByteBuffer.wrap(START.getBytes(StandardCharsets.UTF_16)), 0))
        .hasMessageContaining("not valid UTF-8");
    assertThatThrownBy(() -> read(START + START))
        .hasMessageContaining("has more content after the end");
  }

  @Test
  void limitsCountUnpacked() throws IOException {
    ByteBuffer bomb = packed(START + " ".repeat(2 << 20));
    assertThatThrownBy(() -> SagaMessageParser.read(bomb, MessageFormat.FLAG_COMPRESSED))
        .hasMessageContaining("larger than 1 MiB");
    assertThatThrownBy(() -> read(START.replace("1.10", "\"" + "ö".repeat(140_000) + "\"")))
        .hasMessageContaining("larger than 256 KiB");
  }

  private static ByteBuffer packed(String text) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(bytes)) {
      out.write(text.getBytes(UTF_8));
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  @Test
  void anyValueStaysTheTextThatItWas() {
    for (int seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      String value = value(random, 0);
      String blank = List.of("", " ", "\r\n\t").get(random.nextInt(3));
      String done = "\"done\"" + blank + ":" + blank + value + blank;
      String token = "\"token\":\"" + TOKEN + "\"";
      SagaInputMessage answer =
          read("{" + (random.nextBoolean() ? done + "," + token : token + "," + done) + "}");

      assertThat(((SagaInputMessage.Answer) answer).text()).as("seed %s", seed).isEqualTo(value);
      assertThat(SagaMessageParser.manualReply(blank + value + blank))
          .as("seed %s", seed)
          .isEqualTo(value);
    }
  }

  private static String value(Random random, int depth) {
    List<String> plain =
        List.of(
            "0",
            "-1.100",
            "12345678901234567890.5E+3",
            "true",
            "false",
            "null",
            "\"\"",
            "\"},\\\"]\\\\\"",
            "\"\\u00e4ä😀\"",
            "\"" + "x".repeat(5_000) + "\"");
    int kind = depth == 3 ? 0 : random.nextInt(3);
    if (kind == 0) {
      return plain.get(random.nextInt(plain.size()));
    }
    return IntStream.range(0, random.nextInt(4))
        .mapToObj(i -> (kind == 1 ? "" : "\"n" + i + "\": ") + value(random, depth + 1))
        .collect(Collectors.joining(", ", kind == 1 ? "[" : "{", kind == 1 ? "]" : "}"));
  }
}
