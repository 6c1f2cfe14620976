package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;

/**
 * Identifies a session by user and client id, so that knowing a client id is not enough to take
 * over another user's session.
 *
 * @param user empty if authentication is disabled
 */
public record SessionKey(String user, String clientId) implements Comparable<SessionKey> {

  private static final char END = '\0';

  /** Returns the key of the session row. */
  public Bytes bytes() {
    return Bytes.utf8(user + END + clientId);
  }

  /**
   * Returns the key, or the key prefix, of a row that belongs to this session, such as a will. The
   * key is the session key followed by the given number.
   */
  public ByteWriter childKey(long number) {
    return new ByteWriter().raw(bytes().toArray()).int8(END).int64(number);
  }

  /**
   * Extracts the session key from the key of a session row or of a row that belongs to a session.
   */
  public static SessionKey of(Bytes key) {
    String[] parts = key.asUtf8().split(String.valueOf(END), 3);
    return new SessionKey(parts[0], parts.length > 1 ? parts[1] : "");
  }

  /** Returns the number that identifies this session in the messages that it publishes; never 0. */
  public long publisherId() {
    return ByteBuffer.wrap(HashFunctions.sha256(user + END + clientId)).getLong() | 1;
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
