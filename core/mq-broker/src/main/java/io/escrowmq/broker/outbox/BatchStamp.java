package io.escrowmq.broker.outbox;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the outbox batch that brought a message. The stamp is a property of the message, so retries
 * and dead letters keep it.
 *
 * @param source identifies one source at one broker name of one shard
 */
public record BatchStamp(String source, long sequence) {

  /**
   * RocketMQ reserves this name for its brokers, so every released client hides the property from
   * applications, and none lets an application set it.
   */
  public static final String PROPERTY = PropertyNames.OUTBOX_STAMP;

  private static final int SOURCE_BYTES = 6;
  static final String HOME_INTAKE = "00".repeat(SOURCE_BYTES);
  private static final Pattern TEXT = Pattern.compile("([0-9a-f]{12})_([0-9a-f]{1,15})");

  static String sourceOf(int shard, String positionKey) {
    return HexFormat.of()
        .formatHex(HashFunctions.sha256(shard + "/" + positionKey), 0, SOURCE_BYTES);
  }

  /** Puts the number of its forwarded batch into the stamp of a message from home's intake. */
  public static Message inForwardedBatch(Message message, long sequence) {
    if (!isEnqueuedAtHome(message)) {
      return message;
    }
    String stamp = new BatchStamp(HOME_INTAKE, sequence).text();
    return message.toBuilder()
        .propertiesText(MessageProperties.set(message.propertiesText(), PROPERTY, stamp))
        .build();
  }

  public boolean isOfHomeIntake() {
    return source.equals(HOME_INTAKE);
  }

  public static boolean isEnqueuedAtHome(Message message) {
    return textOf(message).startsWith(HOME_INTAKE);
  }

  /** Returns the text of a message's stamp; empty if there is none. */
  public static String textOf(Message message) {
    return message.property(PROPERTY).filter(TEXT.asMatchPredicate()).orElse("");
  }

  public static Optional<BatchStamp> parse(String text) {
    Matcher matcher = TEXT.matcher(text);
    return matcher.matches()
        ? Optional.of(new BatchStamp(matcher.group(1), Long.parseLong(matcher.group(2), 16)))
        : Optional.empty();
  }

  String text() {
    return source + "_" + Long.toHexString(sequence);
  }
}
