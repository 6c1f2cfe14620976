package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The caller that a protocol has identified.
 *
 * @param user the user whose signature or password was verified; empty if unauthenticated
 * @param address the client's own address, not that of a server that forwarded the call
 * @param refusals receives the reason for each rejected call, for logs and metrics; must not block
 */
public record Caller(Optional<Principal> user, InetAddress address, Consumer<String> refusals) {

  /** The unauthenticated caller. */
  public static final Caller NOBODY =
      new Caller(Optional.empty(), InetAddress.getLoopbackAddress(), _ -> {});

  /** Creates a caller whose signature or password was verified. */
  public static Caller of(Principal user, InetAddress address, Consumer<String> refusals) {
    return new Caller(Optional.of(user), address, refusals);
  }

  /** Returns the user with its current permissions, or empty if the login is no longer valid. */
  public Optional<Principal> now(Authority authority) {
    return user.flatMap(proven ->
        authority.principal(proven.name()).filter(current -> current.isSameLogin(proven)));
  }
}
