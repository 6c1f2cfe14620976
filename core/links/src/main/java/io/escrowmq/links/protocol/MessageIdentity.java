package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a message that its copies share. The born time is not included, because a restored
 * listener sends a new row. The sites are included, because listeners at two sites can derive the
 * same id.
 *
 * @param properties reduced to the id, the tag, the keys and the sites that the message has left
 */
public record MessageIdentity(String properties, long bodyHash) {

  private static final List<String> NAMES =
      List.of(
          MessageProperties.UNIQUE_KEY,
          MessageProperties.TAGS,
          MessageProperties.KEYS,
          PropertyNames.LINK_VIA);

  public MessageIdentity {
    String kept = "";
    for (String name : NAMES) {
      Optional<String> value = MessageProperties.find(properties, name);
      kept = value.isPresent() ? MessageProperties.append(kept, name, value.get()) : kept;
    }
    properties = kept;
  }

  public static MessageIdentity of(Message message) {
    MessageDigest digest = HashFunctions.newSha256();
    digest.update(message.body());
    return new MessageIdentity(
        message.propertiesText(), ByteBuffer.wrap(digest.digest()).getLong());
  }

  public String id() {
    return MessageProperties.find(properties, MessageProperties.UNIQUE_KEY).orElse("");
  }

  void write(ByteWriter out) {
    out.text(properties).int64(bodyHash);
  }

  static MessageIdentity read(ByteReader in) {
    return new MessageIdentity(in.text(), in.int64());
  }
}
