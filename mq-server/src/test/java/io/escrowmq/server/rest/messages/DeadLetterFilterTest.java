package io.escrowmq.server.rest.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DeadLetterFilterTest {

  @Test
  void aWithheldErrorMatchesOnlyByItsClass() {
    Message letter =
        new MessageBuilder()
            .queue(new QueueId("%DLQ%booking", 0))
            .body(new byte[0])
            .propertiesText(
                new ConsumerFailure("TimeoutException", MaskedCopy.WITHHELD_TEXT).in(""))
            .build();

    List<String> notes = new ArrayList<>();
    assertThat(new DeadLetterFilter(null, null, "timeout", notes::add)).accepts(letter);
    assertThat(notes).isEmpty();
    assertThat(new DeadLetterFilter(null, null, "message body", notes::add)).rejects(letter);
    assertThat(notes).anyMatch(it -> it.contains("not searched"));
  }
}
