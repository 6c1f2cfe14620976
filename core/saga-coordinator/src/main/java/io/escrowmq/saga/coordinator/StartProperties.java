package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Map;

/**
 * The properties of a saga's start message.
 *
 * @param headers the application's own properties, in the text form of {@link MessageProperties}
 * @param detailedEnd true if the sender asks for an end message with the steps' replies
 */
public record StartProperties(String headers, boolean detailedEnd) {

  private static final String END_FORMAT = "EMQ_SAGA_END";

  /**
   * The maximum size of the headers. The limit leaves room in a command for the properties that the
   * server and retries add.
   */
  private static final int MAX_HEADER_BYTES = 16 << 10;

  /** Parses the properties text of a start message. */
  public static StartProperties of(String text) {
    Map<String, String> all = MessageProperties.parse(text);
    boolean detailedEnd = "detailed".equals(all.get(END_FORMAT));
    all.keySet().removeIf(name -> PropertyNames.isSystem(name) || name.startsWith("EMQ_"));
    // The content type is not passed on, because it describes only the start message's body.
    all.remove("contentType");
    all.remove("Content-Type");
    return new StartProperties(MessageProperties.format(all), detailedEnd);
  }

  /** Whether the headers are too large to be added to the saga's messages. */
  public boolean isTooLarge() {
    return headers.getBytes(UTF_8).length > MAX_HEADER_BYTES;
  }
}
