package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.Digests;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;

/**
 * Whose a session is. Nobody takes another user's session by knowing its client id.
 *
 * @param user empty where nobody logs in
 */
public record SessionKey(String user, String clientId) implements Comparable<SessionKey> {

  private static final char END = '\0';

  /** The key of its row. */
  public Bytes bytes() {
    return Bytes.utf8(user + END + clientId);
  }

  /** The key of a row that belongs to it, or what such keys begin with. */
  public ByteWriter below(long number) {
    return new ByteWriter().raw(bytes().toArray()).int8(END).int64(number);
  }

  /** Whose a row is, by its key: the session's own, or one below it. */
  public static SessionKey of(Bytes key) {
    String[] parts = key.asUtf8().split(String.valueOf(END), 3);
    return new SessionKey(parts[0], parts.length > 1 ? parts[1] : "");
  }

  /** What stands for it in its messages; never 0. */
  public long mark() {
    return ByteBuffer.wrap(Digests.of(user + END + clientId)).getLong() | 1;
  }

  @Override
  public int compareTo(SessionKey other) {
    int byUser = user.compareTo(other.user);
    return byUser != 0 ? byUser : clientId.compareTo(other.clientId);
  }

  @Override
  public String toString() {
    return user.isEmpty() ? clientId : clientId + " of user " + user;
  }
}
