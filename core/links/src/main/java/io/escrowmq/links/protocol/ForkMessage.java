package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Message;

/**
 * Identifies the source's last message before a fork offset, which is the queue's end when the
 * source restarted after losing writes. The link resumes at that offset only if the receiver has
 * this message.
 *
 * @param hash the hash of the message's {@link MessageFingerprint}
 */
public record ForkMessage(String uniqueKey, int hash) {

  /** Matches no message. */
  public static final ForkMessage UNKNOWN = new ForkMessage("", 0);

  public static ForkMessage of(Message message) {
    return new ForkMessage(message.uniqueKey().orElse(""), MessageFingerprint.of(message).hash());
  }

  void write(ByteWriter out) {
    out.text(uniqueKey).int32(hash);
  }

  static ForkMessage read(ByteReader in) {
    return new ForkMessage(in.text(), in.int32());
  }
}
