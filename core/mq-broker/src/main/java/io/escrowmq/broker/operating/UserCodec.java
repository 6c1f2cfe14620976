package io.escrowmq.broker.operating;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.EnumSet;
import java.util.Set;

/**
 * Encodes users as rows of version 1 of the table {@code users}, in which the secret is not
 * encrypted ({@code docs/internals/formats/users.md}). Secrets are not hashed, because verifying a
 * request's signature needs the secret itself. Only an imported password is stored as a hash.
 */
final class UserCodec {

  static final String TABLE = "users";

  private static final int VERSION = 1;
  private static final int SUPER = 1;
  private static final int DISABLED = 2;
  private static final int HASHED = 4;

  private UserCodec() {}

  static Bytes key(String user) {
    return Bytes.utf8(user);
  }

  static Bytes value(User user) {
    ByteWriter out =
        new ByteWriter().int8(VERSION).int8(flags(user)).modifiedUtf8(user.secret().reveal());
    if (!user.roles().isEmpty()) {
      out.int8(roleBits(user));
    }
    return Bytes.wrap(out.toArray());
  }

  static int flags(User user) {
    return (user.type() == User.Type.SUPER ? SUPER : 0)
        | (user.status() == User.Status.DISABLED ? DISABLED : 0)
        | (user.secret().isHashed() ? HASHED : 0);
  }

  static int roleBits(User user) {
    return user.roles().stream().mapToInt(UserCodec::bit).sum();
  }

  static User decode(TableRow row) {
    String name = row.key().asUtf8();
    ByteReader in = ByteReader.ofRow("user " + name, row.value().toArray(), VERSION);
    int flags = in.uint8();
    Secret secret = secret(in, flags);
    return user(name, secret, flags, in.hasMore() ? in.uint8() : 0);
  }

  static Secret secret(ByteReader in, int flags) {
    String text = in.modifiedUtf8();
    return (flags & HASHED) == 0
        ? new Secret(text)
        : Secret.ofHash(text).orElseThrow(() -> in.malformed("unknown kind of hash"));
  }

  static User user(String name, Secret secret, int flags, int roleBits) {
    return new User(
        name,
        secret,
        (flags & SUPER) != 0 ? User.Type.SUPER : User.Type.NORMAL,
        (flags & DISABLED) != 0 ? User.Status.DISABLED : User.Status.ENABLED,
        roles(roleBits));
  }

  private static int bit(Role role) {
    return switch (role) {
      case LOOK -> 1;
      case OPERATE -> 2;
      case SETTLE -> 4;
      case ADMIN -> 8;
      case MAINTAIN -> 16;
      case UNMASK -> 32;
    };
  }

  private static Set<Role> roles(int bits) {
    EnumSet<Role> roles = EnumSet.allOf(Role.class);
    roles.removeIf(role -> (bits & bit(role)) == 0);
    return roles;
  }
}
