package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.light.internal.ClientFrameCodec;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.PulledMessages;
import io.escrowmq.light.internal.StoredMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests that the parsers of frames, messages and JSON either accept arbitrary bytes or throw their
 * documented exception.
 */
final class ParsersFuzzTest {

  private static final Logger log = LoggerFactory.getLogger(ParsersFuzzTest.class);

  @FuzzTest(maxDuration = "60s")
  void anyBytes(byte[] bytes) {
    assertThatCode(() -> readsOrRefuses(bytes)).doesNotThrowAnyException();
  }

  /** The envelope has a valid checksum, so that the input reaches the parser. */
  @FuzzTest(maxDuration = "60s")
  void anyRecordBatch(byte[] payload) {
    assertThatCode(() -> unpacksOrRefuses(payload)).doesNotThrowAnyException();
  }

  static void unpacksOrRefuses(byte[] payload) {
    ByteBuffer response = ByteBuffer.wrap(Envelopes.around(ByteBuffer.wrap(payload), 0, 0));
    List<MessageView> messages;
    try {
      messages =
          PulledMessages.decode(response, 0, Long.MAX_VALUE, Integer.MAX_VALUE, 1).messages();
    } catch (IllegalArgumentException refused) {
      log.debug("no record batch", refused);
      return;
    }
    messages.forEach(
        message -> assertThat(message.stored().copyBody()).isEqualTo(message.copyBody()));
  }

  static void readsOrRefuses(byte[] bytes) {
    try {
      ClientFrameCodec.read(new ByteArrayInputStream(bytes));
    } catch (IOException refused) {
      log.debug("no frame", refused);
    }
    List<Runnable> others =
        List.of(
            () -> StoredMessage.allOf(ByteBuffer.wrap(bytes)),
            () -> JsonElement.rawMembers(new String(bytes, UTF_8)),
            () -> JsonElement.rawItems(new String(bytes, UTF_8)),
            () -> JsonElement.parse(new String(bytes, UTF_8)));
    for (Runnable parser : others) {
      try {
        parser.run();
      } catch (IllegalArgumentException refused) {
        log.debug("not that", refused);
      }
    }
  }
}
