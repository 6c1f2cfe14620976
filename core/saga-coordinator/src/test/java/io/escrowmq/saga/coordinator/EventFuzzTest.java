package io.escrowmq.saga.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.DictionaryEntries;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.MessageFormat;
import java.nio.ByteBuffer;

/** Any body is refused with a reason, or is an event; a start can be played. */
final class EventFuzzTest {
  @DictionaryEntries({
    "{\"saga\":\"s\",\"key\":\"k\",\"steps\":[",
    "{\"name\":\"a\",",
    "\"command\":",
    "\"compose\":true",
    "\"pivot\":true",
    "\"together\":true",
    "\"withinMs\":",
    "\"token\":",
    "\"done\":",
    "\"cancel\":",
    "}]}"
  })
  @FuzzTest(maxDuration = "60s")
  void body(byte[] body) {
    SagaInputMessage sagaInputMessage;
    try {
      sagaInputMessage =
          SagaMessageParser.read(
              ByteBuffer.wrap(body),
              body.length > 0 && body[0] == 0x78 ? MessageFormat.FLAG_COMPRESSED : 0);
    } catch (IllegalArgumentException refusal) {
      assertThat(refusal)
          .isExactlyInstanceOf(IllegalArgumentException.class)
          .message()
          .isNotBlank();
      return;
    }
    if (sagaInputMessage instanceof SagaInputMessage.Start start) {
      assertThat(
              new SagaStarter(start, new StartProperties("", false), "secret")
                  .start("id", SagaTime.at(1))
                  .messages())
          .isNotEmpty()
          .allSatisfy(outgoingMessage ->
              assertThat(SagaJson.object("a letter", outgoingMessage.body()).text("key"))
                  .isEqualTo(start.key()));
    }
  }
}
